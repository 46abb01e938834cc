// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * metrics.c - /metrics for Prometheus, under the names that etcd's dashboard and alerts read.
 *
 * A series without a counterpart here is absent rather than constant.  The module keeps no
 * histograms, so disk latency and round-trip times are sampled once a second.
 */
#include <dirent.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "api.h"
#include "attribute.h"
#include "text.h"

#define BUCKETS		17
#define BUCKET_FIRST_NS	125000ull	/* each further bucket doubles, up to 8.192 s */
#define METHODS_MAX	64
#define LABELS_MAX	160

struct histogram {
	uint64_t buckets[BUCKETS], count, sum_ns;
};

struct method {
	const struct route *route;
	char labels[LABELS_MAX];
	uint64_t started, handled[GRPC_CODES];
	struct histogram latency;
};

struct peer {
	uint32_t id;
	uint64_t sent_bytes;
	struct histogram rtt;
};

static struct method methods[METHODS_MAX];
static struct peer peers[RAFT_NODES_MAX];
static struct histogram disk_latency;
static time_t start_time;

/* --- Collecting ----------------------------------------------------------- */

static void histogram_add(struct histogram *h, uint64_t ns)
{
	int i = 0;

	while (i < BUCKETS && ns > BUCKET_FIRST_NS << i)
		i++;
	if (i < BUCKETS)
		h->buckets[i]++;
	h->count++;
	h->sum_ns += ns;
}

static struct method *method_of(const struct route *route)
{
	const char *name, *type = "unary";
	struct method *m = methods;

	while (m->route && m->route != route && m < methods + METHODS_MAX - 2)
		m++;
	if (m->route)
		return m;
	name = strrchr(route->method, '/') + 1;
	if (route->has_many)
		type = strcmp(name, "Snapshot") && strcmp(name, "Observe") ? "bidi_stream" :
									     "server_stream";
	m->route = route;
	snprintf(m->labels, LABELS_MAX, "grpc_method=\"%s\",grpc_service=\"%.*s\",grpc_type=\"%s\"",
		 name, (int)(name - route->method - 2), route->method + 1, type);
	return m;
}

/* JSON calls count under their gRPC method, as in etcd.  "kv/lease/" is an alias of "lease/". */
void metrics_call_started(struct stream *s)
{
	const struct route *route = s->route;
	struct bytes path = bytes_of(route->path);

	if (!*route->method)
		route = bytes_start(&path, "kv/") ? route_find(path, false) : NULL;
	if (!route)
		return;
	s->method = method_of(route);
	s->method->started++;
	s->started_ns = raft_clock_ns();
}

/* Counts the stream's final status. Repeated calls are ignored. */
void metrics_call_ended(struct stream *s, int code)
{
	if (!s->method)
		return;
	s->method->handled[code]++;
	histogram_add(&s->method->latency, raft_clock_ns() - s->started_ns);
	s->method = NULL;
}

void metrics_sample(void)
{
	struct raft_ioc_peer now[RAFT_NODES_MAX];
	struct raft_ioc_status status;
	static uint64_t disk_writes;
	size_t i;

	start_time = start_time ?: time(NULL);
	if (!module_status(&status, now))
		return;
	if (status.disk_writes != disk_writes)
		histogram_add(&disk_latency, status.disk_last_ns);
	disk_writes = status.disk_writes;
	for (i = 0; i < RAFT_NODES_MAX; i++) {
		uint32_t id = now[i].id == status.node_id ? 0 : now[i].id;

		if (peers[i].id != id)
			peers[i] = (struct peer){ id };
		peers[i].sent_bytes = now[i].sent_bytes;
		if (now[i].rtt_ns)
			histogram_add(&peers[i].rtt, now[i].rtt_ns);
	}
}

/* --- The text format ------------------------------------------------------ */

/* Starts a family of series.  Returns @name. */
static const char *family(struct buffer *b, const char *name, const char *type, const char *help)
{
	buffer_print(b, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
	return name;
}

static void gauge(struct buffer *b, const char *name, double value, const char *help)
{
	buffer_print(b, "%s %.16g\n", family(b, name, "gauge", help), value);
}

static void counter(struct buffer *b, const char *name, double value, const char *help)
{
	buffer_print(b, "%s %.16g\n", family(b, name, "counter", help), value);
}

static void histogram_write(struct buffer *b, const char *name, const char *labels,
			    const struct histogram *h)
{
	const char *comma = *labels ? "," : "";
	char braced[LABELS_MAX + 2] = "";
	uint64_t total = 0;
	int i;

	for (i = 0; i < BUCKETS; i++) {
		total += h->buckets[i];
		buffer_print(b, "%s_bucket{%s%sle=\"%g\"} %" PRIu64 "\n", name, labels, comma,
			     (BUCKET_FIRST_NS << i) / 1e9, total);
	}
	buffer_print(b, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", name, labels, comma, h->count);
	if (*labels)
		snprintf(braced, sizeof(braced), "{%s}", labels);
	buffer_print(b, "%s_sum%s %.9f\n", name, braced, h->sum_ns / 1e9);
	buffer_print(b, "%s_count%s %" PRIu64 "\n", name, braced, h->count);
}

/* --- The series ----------------------------------------------------------- */

static void server_write(struct buffer *b)
{
	buffer_print(b, "%s{server_version=\"" VERSION_SAID "\"} 1\n",
		     family(b, "etcd_server_version", "gauge", "Version of the API."));
	buffer_print(b, "%s{server_id=\"%x\"} 1\n",
		     family(b, "etcd_server_id", "gauge", "Node id, in hex."), etcd.log.node);
	gauge(b, "etcd_server_has_leader", !serving_refusal(NEED_LEADER),
	      "1 if a leader is known, and this node can follow it.");
	gauge(b, "etcd_server_is_leader", etcd.log.leader == etcd.log.node, "1 on the leader.");
	gauge(b, "etcd_server_is_learner", !!(etcd.log.flags & RAFTKO_LEARNER), "1 on a learner.");
	counter(b, "etcd_server_leader_changes_seen_total", etcd.count.leader_changes,
		"Leader changes.");
	gauge(b, "etcd_server_proposals_applied_total", etcd.log.applied, "Applied index.");
	gauge(b, "etcd_server_proposals_pending", etcd.count.proposals_pending,
	      "Writes in flight.");
	counter(b, "etcd_server_proposals_failed_total", etcd.count.proposals_failed,
		"Writes that the log refused, or that timed out.");
	counter(b, "etcd_server_read_indexes_failed_total", etcd.count.reads_failed,
		"Failed read barriers.");
	counter(b, "etcd_server_health_success", server_count.health_successes,
		"Successful requests for /health.");
	counter(b, "etcd_server_health_failures", server_count.health_failures,
		"Failed requests for /health.");
}

static void store_write(struct buffer *b)
{
	const struct store_counters *n = &etcd.store.count;

	gauge(b, "etcd_server_quota_backend_bytes", etcd.quota, "The smallest --memory.");
	gauge(b, "etcd_mvcc_db_total_size_in_bytes", etcd.store.used, "Used part of the quota.");
	gauge(b, "etcd_mvcc_db_total_size_in_use_in_bytes", etcd.store.used,
	      "Equals the total size: there is no fragmentation.");
	counter(b, "etcd_mvcc_put_total", n->puts, "Puts.");
	counter(b, "etcd_mvcc_delete_total", n->deletes, "Deletes.");
	counter(b, "etcd_mvcc_range_total", n->ranges, "Range reads.");
	counter(b, "etcd_mvcc_txn_total", n->txns, "Transactions.");
	gauge(b, "etcd_debugging_mvcc_keys_total", n->keys, "Keys.");
	gauge(b, "etcd_debugging_mvcc_current_revision", etcd.store.revision, "Current revision.");
	gauge(b, "etcd_debugging_mvcc_compact_revision", etcd.store.compacted, "Last compaction.");
	gauge(b, "etcd_debugging_mvcc_watcher_total", etcd.count.watchers, "Watches.");
	gauge(b, "etcd_debugging_mvcc_slow_watcher_total", etcd.count.slow_watchers,
	      "Watches that lag behind the store.");
	counter(b, "etcd_debugging_mvcc_events_total", etcd.count.events, "Events sent.");
	counter(b, "etcd_debugging_lease_granted_total", n->leases_granted, "Leases granted.");
	counter(b, "etcd_debugging_lease_renewed_total", n->leases_renewed, "Lease renewals.");
	counter(b, "etcd_debugging_lease_revoked_total", n->leases_revoked, "Leases revoked.");
	counter(b, "etcd_debugging_server_lease_expired_total", n->leases_expired,
		"Leases expired.");
	gauge(b, "raft_etcd_leases", n->leases, "Leases.");
	family(b, "raft_etcd_alarm", "gauge", "1 while the alarm is active.");
	buffer_print(b, "raft_etcd_alarm{type=\"NOSPACE\"} %d\n", alarm_is_active(ALARM_NOSPACE));
	buffer_print(b, "raft_etcd_alarm{type=\"CORRUPT\"} %d\n", alarm_is_active(ALARM_CORRUPT));
}

static void module_write(struct buffer *b)
{
	struct raft_ioc_status status;
	const struct peer *p;
	const char *name;
	char label[16];

	if (!module_status(&status, NULL))
		return;
	gauge(b, "etcd_server_proposals_committed_total", status.commit, "Commit index.");
	counter(b, "etcd_disk_wal_write_bytes_total", status.disk_bytes, "Written to the log.");
	name = family(b, "etcd_disk_wal_fsync_duration_seconds", "histogram",
		      "Latency of a durable log write, sampled once a second.");
	histogram_write(b, name, "", &disk_latency);
	name = family(b, "etcd_network_peer_sent_bytes_total", "counter", "Data sent to a peer.");
	for (p = peers; p < peers + RAFT_NODES_MAX; p++)
		if (p->id)
			buffer_print(b, "%s{To=\"%x\"} %" PRIu64 "\n", name, p->id, p->sent_bytes);
	name = family(b, "etcd_network_peer_round_trip_time_seconds", "histogram",
		      "Smoothed round-trip time to a peer, sampled once a second.");
	for (p = peers; p < peers + RAFT_NODES_MAX; p++) {
		snprintf(label, sizeof(label), "To=\"%x\"", p->id);
		if (p->id)
			histogram_write(b, name, label, &p->rtt);
	}
}

/* Also list gRPC codes with a count of 0, or Prometheus's rate() would miss the first errors. */
static void methods_write(struct buffer *b)
{
	static const char *const codes[GRPC_CODES] = {
		"OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound",
		"AlreadyExists", "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
		"Aborted", "OutOfRange", "Unimplemented", "Internal", "Unavailable", "DataLoss",
		"Unauthenticated",
	};
	const struct method *m;
	const char *name;
	int code;

	name = family(b, "grpc_server_started_total", "counter", "Calls started.");
	for (m = methods; m->route; m++)
		buffer_print(b, "%s{%s} %" PRIu64 "\n", name, m->labels, m->started);
	name = family(b, "grpc_server_handled_total", "counter", "Calls ended, by status.");
	for (m = methods; m->route; m++)
		for (code = 0; code < GRPC_CODES; code++)
			buffer_print(b, "%s{grpc_code=\"%s\",%s} %" PRIu64 "\n", name, codes[code],
				     m->labels, m->handled[code]);
	name = family(b, "grpc_server_handling_seconds", "histogram", "Duration of calls.");
	for (m = methods; m->route; m++)
		histogram_write(b, name, m->labels, &m->latency);
}

static void connections_write(struct buffer *b)
{
	const struct server_counters *n = &server_count;

	counter(b, "etcd_network_client_grpc_received_bytes_total", n->received, "From clients.");
	counter(b, "etcd_network_client_grpc_sent_bytes_total", n->sent, "Sent to clients.");
	gauge(b, "raft_etcd_connections", n->connections, "Open connections.");
	gauge(b, "raft_etcd_connections_limit", n->connections_max, "Limit on connections.");
	counter(b, "raft_etcd_connections_refused_total", n->refused, "Refused at the limit.");
	counter(b, "raft_etcd_connection_errors_total", n->aborted, "Closed because of an error.");
	gauge(b, "raft_etcd_buffered_bytes", n->buffered,
	      "Incomplete requests and unsent responses, up to 64 MiB per connection.");
	gauge(b, "raft_etcd_held_bytes", versions_held_bytes(),
	      "Old keys and values that are in memory only because a client still reads a list.");
	if (tls_expiry())
		gauge(b, "raft_etcd_certificate_expiry_timestamp_seconds", tls_expiry(),
		      "When the server certificate expires.");
}

static long open_files(void)
{
	long n = -3;	/* ".", "..", and the directory's own descriptor */
	struct stat st;
	DIR *dir;

	/* Since Linux 6.2, st_size is the number of open files, so no directory walk is needed. */
	if (!stat("/proc/self/fd", &st) && st.st_size)
		return st.st_size;
	dir = opendir("/proc/self/fd");
	if (!dir)
		return -1;
	while (readdir(dir))
		n++;
	closedir(dir);
	return n;
}

static void process_write(struct buffer *b)
{
	long files = open_files();
	double size, resident;
	struct timespec cpu;
	char statm[64];

	rko_attribute_read(statm, sizeof(statm), "/proc/self/statm");
	if (sscanf(statm, "%lf %lf", &size, &resident) == 2) {
		gauge(b, "process_virtual_memory_bytes", size * getpagesize(), "Address space.");
		gauge(b, "process_resident_memory_bytes", resident * getpagesize(), "RSS.");
	}
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu);
	counter(b, "process_cpu_seconds_total", cpu.tv_sec + cpu.tv_nsec / 1e9, "CPU time.");
	gauge(b, "process_start_time_seconds", start_time, "When the daemon began to serve.");
	gauge(b, "process_max_fds", server_count.files_max, "Limit on file descriptors.");
	if (files >= 0)
		gauge(b, "process_open_fds", files, "Open file descriptors.");
}

void metrics_write(struct buffer *b)
{
	replica_refresh_status();
	server_write(b);
	store_write(b);
	module_write(b);
	methods_write(b);
	connections_write(b);
	process_write(b);
}
