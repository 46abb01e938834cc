// SPDX-License-Identifier: GPL-2.0
/*
 * random.c - the simulation's random number generator.
 */
#include "world.h"

/**
 * sim_random() - the next 64 random bits
 * @s: simulation
 *
 * Return: splitmix64 of the seed.
 */
u64 sim_random(struct sim *s)
{
	u64 z = (s->rng += 0x9e3779b97f4a7c15ULL);

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return z ^ (z >> 31);
}

/**
 * sim_range() - a random number from a range
 * @s: simulation
 * @from: smallest
 * @to: largest
 *
 * Return: a number in [@from, @to].
 */
u64 sim_range(struct sim *s, u64 from, u64 to)
{
	return from + sim_random(s) % (to - from + 1);
}

/**
 * sim_chance() - a random decision
 * @s: simulation
 * @millionths: chance
 *
 * Return: true with this chance.  Draws no number if it is 0.
 */
bool sim_chance(struct sim *s, u32 millionths)
{
	return millionths && sim_random(s) % SIM_MILLION < millionths;
}
