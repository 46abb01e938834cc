# SPDX-License-Identifier: GPL-2.0
# raft-bench: latency and throughput of /dev/raft, of a disk and of UDP.
# bench-peers: the same of etcd and libraft, with packages that only the benchmarks install.

bench_src = $(addprefix tools/bench/,$1 hist.c options.c pace.c report.c) $(IOC_SRC)
$(call program,raft-bench,plain,$(call bench_src,raft-bench.c modes.c reader.c),-pthread -lm)
$(call program,bench-pipeline,plain,$(call bench_src,pipeline.c) $(RAFTKO_DEVICE_SRC),-pthread -luring -lm)
$(call program,bench-span,plain,$(call bench_src,span.c),-lm)
$(call program,bench-libraft,plain,$(call bench_src,libraft_node.c),-lraft -luv -lm)
$(call program,bench-etcd,plain,$(call bench_src,etcd_client.c etcd_calls.c grpc.c),-lnghttp2 -lm)
$(call program,bench-snapshot,plain,tools/bench/snapshot.c $(IOC_SRC) $(RAFTKO_DEVICE_SRC),-pthread)
$(call program,bench-history_day,plain,tools/bench/history_day.c $(ETCD_STORE) $(TEXT_SRC) \
	tools/lib/backup_folder.c tools/lib/backup_format.c,$(ETCD_STORE_LIBS))
$(B)/bench-libraft-trixie: tools/bench/libraft_node.c $(call objects,plain,$(call bench_src))
	usr=$$(tools/bench/peers.sh) && $(COMPILER_plain) $(HOSTFLAGS_EXTRA) $(INCLUDES) \
		-isystem "$$usr/include" -o $@ $^ "$$usr/lib/libraft.a" -llz4 -luv -lm
$(B)/bench-%.so: tools/bench/%.c
	@mkdir -p $(@D)
	$(COMPILER_plain) $(INCLUDES) -shared -fPIC -o $@ $<

.PHONY: bench-peers bench count hold latency profile
tools: $(B)/raft-bench
bench-peers: $(B)/bench-libraft $(B)/bench-etcd $(B)/bench-realtime.so
profile:
	@tools/bench/count.sh --profile $(PARTS)
count:
	@tools/bench/count.sh $(PARTS)
latency:
	@PEERS="$(PEERS)" DRAW="$(DRAW)" AGAINST="$(AGAINST)" tools/bench/latency.sh $(ROWS)
bench: $(B)/raft-bench
bench hold:
	@tools/bench/$@.sh
