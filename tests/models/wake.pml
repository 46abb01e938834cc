/* SPDX-License-Identifier: GPL-2.0 */
/*
 * wake.pml - how the owner thread learns that a group has something to do (kmod/lib/thread.c).
 *
 * A worker leaves data for a group, then sets the bit of the group, that of its bucket and
 * that of the owner, then wakes the owner if it sleeps.  The owner clears its bit, then takes
 * those of the buckets and of the groups in them, then looks at the data.  Another group of
 * the same bucket has the owner run at any moment.  Claim: the owner does not sleep while
 * there is data.
 *
 * A processor may show stores in another order than they were made, but for barriers.  So the
 * worker makes them in any order that the barriers leave.
 *
 * holds: -DTIMES=2
 * fails: -DTIMES=2 -DNODATA	no barrier between the data and the bit of the group
 * fails: -DTIMES=2 -DNOGROUP	none between the bit of the group and that of the bucket
 * fails: -DTIMES=2 -DNOBUCKET	none between the bit of the bucket and that of the owner
 * fails: -DTIMES=2 -DNOSTATE	none between the bit of the owner and the look at its state
 */
#ifdef NODATA
#define DATA true
#else
#define DATA data_made
#endif
#ifdef NOGROUP
#define GROUP DATA
#else
#define GROUP group_made
#endif
#ifdef NOBUCKET
#define BUCKET GROUP
#else
#define BUCKET bucket_made
#endif

bit data, group, bucket, work;
bit sleeps;			/* the state of the owner's task */
byte runs = 2;			/* of the worker and of the other group */

#define WAKE if :: sleeps -> sleeps = 0 :: else fi

active proctype worker() {
	bit data_made, group_made, bucket_made, work_made, looked, slept;
	byte n = TIMES;
	do
	:: n && !data_made -> data = 1; data_made = 1
	:: n && !group_made && DATA -> group = 1; group_made = 1
	:: n && !bucket_made && GROUP -> bucket = 1; bucket_made = 1
	:: n && !work_made && BUCKET -> work = 1; work_made = 1
#ifdef NOSTATE
	:: n && !looked -> slept = sleeps; looked = 1
#else
	:: n && !looked && work_made -> slept = sleeps; looked = 1
#endif
	:: n && data_made && group_made && bucket_made && work_made && looked ->
		if :: slept -> sleeps = 0 :: else fi;
		data_made = 0; group_made = 0; bucket_made = 0; work_made = 0; looked = 0;
		/* Nothing new is left before the last was taken. */
		n--;
		if :: n -> !data :: else fi
	:: !n -> break
	od;
	runs--
}

active proctype other() {
	byte n = TIMES;
	do
	:: n -> bucket = 1; work = 1; WAKE; n--
	:: else -> break
	od;
	runs--
}

active proctype owner() {
	bit now;
	do
	:: sleeps = 1;
		if
		:: work
		:: !work ->
			do
			:: !sleeps -> break
			:: atomic { sleeps && !runs -> assert(!data); goto over }
			od
		fi;
		sleeps = 0;
		work = 0;
		atomic { now = bucket; bucket = 0 };
		if
		:: now && group -> group = 0; if :: data -> data = 0 :: else fi
		:: else
		fi
	od;
over:	skip
}
