// SPDX-License-Identifier: GPL-2.0
/*
 * etcd_golden.c - only the golden files of etcd_test.c, for a cross compiler without libsodium.
 */
#define main all_tests
#include "../etcd/etcd_test.c"
#undef main

int sodium_hex2bin(unsigned char *bin, size_t size, const char *hex, size_t digits,
		   const char *ignore, size_t *len, const char **end)
{
	for (*len = 0; *len < digits / 2; ++*len, hex += 2)
		bin[*len] = strtoul((char[]){ hex[0], hex[1], 0 }, NULL, 16);
	return 0;
}

int main(void)
{
	store_init(&s);
	golden();
	return 0;
}
