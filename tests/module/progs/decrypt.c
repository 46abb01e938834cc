// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * decrypt.c - decrypts the AES-GCM datagrams on eth0 with OpenSSL, following only wire.rst.
 *
 *	module-decrypt KEY COUNT
 *
 * KEY is in base64.  Says "ready" on stderr, and prints the plaintext of COUNT datagrams of version
 * 3, over IPv4.  Fails if a tag is wrong.
 */
#include <arpa/inet.h>
#include <endian.h>
#include <err.h>
#include <net/ethernet.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <string.h>

#define UDP_DATA	28
#define HEADER		56
#define ASSOCIATED	76
#define TAG		16

static uint8_t key[32];

static void put_le32(uint8_t *at, uint32_t value)
{
	value = htole32(value);
	memcpy(at, &value, sizeof(value));
}

static void open_datagram(uint8_t *d, int size)
{
	uint8_t name[24], subkey[32 + TAG] = {}, iv[12], *data = d + ASSOCIATED;
	EVP_CIPHER_CTX *gcm = EVP_CIPHER_CTX_new();
	int len = size - ASSOCIATED - TAG, n;
	uint64_t counter;

	memcpy(&counter, d + 60, sizeof(counter));
	counter = le64toh(counter);
	memcpy(name, d + 8, 12);
	put_le32(name + 12, counter >> 28);
	memcpy(name + 16, d + 24, 8);
	name[23] |= 0x80;
	crypto_aead_xchacha20poly1305_ietf_encrypt(subkey, NULL, subkey, 32, NULL, 0, NULL, name,
						   key);
	put_le32(iv, (counter & 0xfffffff) | counter >> 63 << 31);
	memcpy(iv + 4, d + 68, 8);
	if (!EVP_DecryptInit(gcm, EVP_aes_256_gcm(), subkey, iv) ||
	    !EVP_DecryptUpdate(gcm, NULL, &n, d, ASSOCIATED) ||
	    !EVP_DecryptUpdate(gcm, data, &n, data, len) ||
	    !EVP_CIPHER_CTX_ctrl(gcm, EVP_CTRL_GCM_SET_TAG, TAG, data + len) ||
	    EVP_DecryptFinal(gcm, data + len, &n) <= 0)
		errx(1, "OpenSSL refuses a datagram of %d bytes", size);
	fwrite(data, 1, len, stdout);
	EVP_CIPHER_CTX_free(gcm);
}

int main(int argc, char **argv)
{
	int fd = socket(AF_PACKET, SOCK_DGRAM, htons(ETH_P_ALL)), room = 16 << 20;
	static uint8_t packet[65536];

	if (argc != 3 || sodium_base642bin(key, sizeof(key), argv[1], strlen(argv[1]), NULL, NULL,
					   NULL, sodium_base64_VARIANT_ORIGINAL))
		errx(2, "usage: module-decrypt KEY COUNT");
	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof(room)))
		err(1, "socket");
	fputs("ready\n", stderr);
	for (int left = atoi(argv[2]); left > 0;) {
		uint8_t *d = packet + UDP_DATA, *end = packet + recv(fd, packet, sizeof(packet), 0);

		for (int size; d + HEADER <= end && !memcmp(d, "RFTD", 4); d += size) {
			size = HEADER + (d[6] | d[7] << 8);
			if (d[4] != 3)
				continue;
			open_datagram(d, size);
			left--;
		}
	}
	return 0;
}
