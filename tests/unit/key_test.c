// SPDX-License-Identifier: GPL-2.0
/*
 * key_test.c - tests key ids and the key file parser: the variants that editors produce, and the
 * exact error messages for invalid files.
 */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../../tools/raftctl/common/common.h"
#include "tap.h"

#define K1	"gIGCg4SFhoeIiYqLjI2Oj5CRkpOUlZaXmJmam5ydnp8="	/* 80 81 ... 9f */
#define K2	"AQIDBAUGBwgJCgsMDQ4PEBESExQVFhcYGRobHB0eHyA="	/* 1 2 ... 32 */
#define K3	"AgIDBAUGBwgJCgsMDQ4PEBESExQVFhcYGRobHB0eHyA="
#define K4	"AwIDBAUGBwgJCgsMDQ4PEBESExQVFhcYGRobHB0eHyA="
#define ZEROS	"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="
#define WANT	"expected 32 bytes in base64, as raftctl genkey prints them, or none\n"
#define NO_KEY	"neither a key nor none, " WANT
#define ID1	0xc4c4aa6d

static const struct {
	const char *name;
	const char *text;
	size_t len;
	const char *complaints;
	uint32_t n;
	uint32_t first;		/* id of the first key */
} files[] = {
#define FILE_TEST(name, text, complaints, ...) \
	{ name, text, sizeof(text) - 1, complaints, __VA_ARGS__ }
	FILE_TEST("one key", K1 "\n", "", 1, ID1),
	FILE_TEST("no newline at the end", K1, "", 1, ID1),
	FILE_TEST("none, then a key", "none\n" K1 "\n", "", 2, 0),
	FILE_TEST("CRLF", "# a\r\n\r\n" K1 "\r\nnone\r\n", "", 2, ID1),
	FILE_TEST("blanks and comments", "\n\t " K1 " # new\n  # old:\n NONE\t\n\n", "", 2, ID1),
	FILE_TEST("four keys", K1 "\n" K2 "\n" K3 "\nnone\n", "", 4, ID1),
	FILE_TEST("five keys", K1 "\n" K2 "\n" K3 "\nnone\n" K4 "\n",
		  "t:5: one key too many, expected at most 4\n"),
	FILE_TEST("an empty file", "", "t:1: end of file without a key, " WANT),
	FILE_TEST("comments only", "# none\n", "t:2: end of file without a key, " WANT),
	FILE_TEST("a letter too few", "none\ngIGCg4SF=\n", "t:2: " NO_KEY),
	FILE_TEST("a letter too much", K1 "A\n", "t:1: " NO_KEY),
	FILE_TEST("33 bytes", "gIGCg4SFhoeIiYqLjI2Oj5CRkpOUlZaXmJmam5ydnp+g\n", "t:1: " NO_KEY),
	FILE_TEST("two keys on a line", K1 " " K2 "\n", "t:1: " NO_KEY),
	FILE_TEST("every mistake is told", "nonsense\n" K1 "\nnope\n",
		  "t:1: " NO_KEY "t:3: " NO_KEY),
	FILE_TEST("a key of zeros", ZEROS "\n",
		  "t:1: a key that is not secret, expected one of raftctl genkey\n"),
	FILE_TEST("a key twice", K1 "\nnone\n" K1 "\n",
		  "t:3: this key again, expected it once: it is in line 1\n"),
	FILE_TEST("none twice", "none\n" K1 "\nnone\n",
		  "t:3: none again, expected it once: it is in line 1\n"),
	FILE_TEST("quotes", "'" K1 "'\n", "t:1: a key in quotes: delete them\n"),
	FILE_TEST("a no-break space", K1 "\u00a0\n",
		  "t:1: a no-break space, as copied from a web page: delete it\n"),
};

static void id_test(void)
{
	uint8_t key[RAFT_KEY_BYTES];
	char words[RAFT_KEYS_WORDS];
	unsigned int i;

	for (i = 0; i < sizeof(key); i++)
		key[i] = 0x80 + i;
	ok(raft_key_id(key) == ID1, "the id of a key");
	ok(!strcmp(raft_keys_words(NULL, 0, ", ", words), "none"), "no keys in words");
	ok(!strcmp(raft_keys_words((uint32_t []){ ID1, 0, 1, UINT32_MAX }, 4, ", ", words),
		   "c4c4aa6d, none, 00000001, ffffffff"), "four keys in words");
}

static void files_test(void)
{
	struct raft_keyring ring;
	unsigned int i, n, lines;
	char *complaints, *s;
	size_t size;
	bool good;
	FILE *err;

	for (i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		err = open_memstream(&complaints, &size);
		n = raft_keyring_parse(&ring, "t", files[i].text, files[i].len, err);
		fclose(err);
		for (s = complaints, lines = 0; *s; s++)
			lines += *s == '\n';
		good = n == lines && !strcmp(complaints, files[i].complaints);
		if (!n)
			good &= ring.n == files[i].n && ring.id[0] == files[i].first;
		if (!good)
			printf("# got %u keys, %s\n", ring.n, complaints);
		ok(good, files[i].name);
		free(complaints);
	}
	raft_keyring_wipe(&ring);
	ok(!ring.n && !ring.key[0].key[0], "keys are wiped");
}

/* Check the key structures that are passed to the kernel. */
static void kernel_test(void)
{
	static const char text[] = "none\n" K1 "\n";
	struct raft_keyring ring;

	raft_keyring_parse(&ring, "t", text, sizeof(text) - 1, stdout);
	ok(ring.key[0].flags == RAFT_KEY_NONE && !ring.key[0].key[31] && !ring.key[1].flags &&
	   ring.key[1].key[0] == 0x80 && ring.key[1].key[31] == 0x9f, "none and a key");
}

static int load(const char *path, mode_t mode, const char *want)
{
	struct raft_keyring ring;
	char *complaints;
	size_t size;
	FILE *err;
	int ret;

	chmod(path, mode);
	err = open_memstream(&complaints, &size);
	ret = raft_keyring_load(&ring, path, err);
	fclose(err);
	printf("# %s", *complaints ? complaints : "no complaint\n");
	if (*want ? !strstr(complaints, want) : *complaints)
		ret = 1;
	free(complaints);
	return ret;
}

static void load_test(void)
{
	static const char windows[] = "\ufeff" K1 "\r\n";
	char path[] = "/tmp/key_test.XXXXXX";
	static char big[16385];
	int fd = mkstemp(path);

	ok(fd >= 0 && write(fd, K1 "\n", sizeof(K1)) == sizeof(K1), "a file");
	ok(!load(path, 0600, ""), "load: mode 600");
	ok(!load(path, 0400, ""), "load: mode 400");
	ok(load(path, 0640, "mode 0640 is readable by others") == -EPERM, "load: mode 640");
	ok(load(path, 0604, "others: chmod 600") == -EPERM, "load: mode 604");
	ok(!raft_pwrite(fd, 0, windows, strlen(windows)) && !load(path, 0600, ""),
	   "load: as Windows saves it");
	ok(!raft_pwrite(fd, 0, "\xff\xfen\0o\0n\0e", 10) &&
	   load(path, 0600, "line 1 has a NUL byte, as in UTF-16") == -EINVAL, "load: UTF-16");
	memset(big, '\n', sizeof(big));
	ok(write(fd, big, sizeof(big)) == sizeof(big) &&
	   load(path, 0600, "larger than 16 KiB") == -EINVAL, "load: too large");
	close(fd);
	unlink(path);
	ok(load(path, 0600, "No such file") == -ENOENT, "load: not there");
	ok(load("/", 0755, "Is a directory") == -EISDIR, "load: a directory");
}

int main(void)
{
	id_test();
	files_test();
	kernel_test();
	load_test();
	return tap_done();
}
