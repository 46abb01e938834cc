/* SPDX-License-Identifier: GPL-2.0 */
/*
 * address.h - converting member addresses between their UAPI, log and socket formats.
 */
#ifndef _RAFT_LIB_ADDRESS_H
#define _RAFT_LIB_ADDRESS_H

#include <linux/socket.h>
#include <linux/types.h>

struct raft_ioc_member;

const char *raft_address_check(const struct raft_ioc_member *m);
void raft_address_encode(u8 *addr, const struct raft_ioc_member *m);
int raft_address_decode(struct raft_ioc_member *m, const u8 *addr);
bool raft_address_equal(const u8 *a, const u8 *b);
int raft_address_sockaddr(struct sockaddr_storage *ss,
			  const struct raft_ioc_member *m);
struct raft_ioc_member raft_address_from_sockaddr(const struct sockaddr_storage *ss);

#endif /* _RAFT_LIB_ADDRESS_H */
