// SPDX-License-Identifier: GPL-2.0
/*
 * fuzz_random.c - the random numbers of the fuzzer's actions.
 *
 * Actions have their own random generator, derived from the seed. So the first N actions are the
 * same, however many follow.
 */
#include "fuzz.h"

/**
 * fuzz_random() - a random number for an action
 * @f: fuzzer
 * @n: limit
 *
 * Return: 0 to @n - 1.
 */
u64 fuzz_random(struct fuzz *f, u64 n)
{
	return sim_hash(f->rng++, 0x5eed) % n;
}

/**
 * fuzz_percent() - make a random decision
 * @f: fuzzer
 * @chance: probability in percent
 *
 * Return: true with that probability.
 */
bool fuzz_percent(struct fuzz *f, u32 chance)
{
	return fuzz_random(f, 100) < chance;
}

/**
 * fuzz_between() - draw a random number from an inclusive range
 * @f: fuzzer
 * @from: smallest
 * @to: largest
 *
 * Return: the number.
 */
u64 fuzz_between(struct fuzz *f, u64 from, u64 to)
{
	return from + fuzz_random(f, to - from + 1);
}
