# SPDX-License-Identifier: GPL-2.0
# alerts_test.yml - which alert names which node, for promtool test rules.  Times are those of
# scrapes every 15 seconds.
rule_files: [../../tools/dist/monitoring/alerts.yml]
evaluation_interval: 15s
tests:
  - name: a node that is off
    interval: 15s
    input_series:
      - {series: 'raft_peer_active{group="demo",node="1",peer="2"}', values: '1x40'}
      - {series: 'raft_peer_active{group="demo",node="1",peer="3"}', values: '1x4 0x36'}
      - {series: 'raft_voters{group="demo",node="1"}', values: '3x40'}
      - {series: 'raft_voters_heard{group="demo",node="1"}', values: '3x4 2x36'}
      - {series: 'raft_voters_needed{group="demo",node="1"}', values: '2x40'}
    alert_rule_test:
      - eval_time: 5m
        alertname: RaftMemberSilent
        exp_alerts:
          - exp_labels: {severity: warning, group: demo, node: 1, peer: 3}
            exp_annotations:
              summary: 'Node 3 of demo is silent: it is off, or cut off, or its disk hangs'
              description: 'Check that its machine is up, and run raftctl status demo there.'
              runbook_url: 'file:///usr/share/doc/raft-tools/html/reference/states.html#a-member-is-silent'
      - eval_time: 5m
        alertname: RaftOneFailureLeft
        exp_alerts:
          - exp_labels: {severity: warning, group: demo, node: 1}
            exp_annotations:
              summary: 'If one more voter of demo fails, nothing is committed any more'
              description: 'Postpone all maintenance. Run raftctl top demo on the leader, and repair the voter that it marks.'
              runbook_url: 'file:///usr/share/doc/raft-tools/html/reference/states.html#one-failure-is-left'
      - {eval_time: 1m, alertname: RaftMemberSilent, exp_alerts: []}
  - name: one member reboots once, and another keeps restarting
    interval: 15s
    input_series:
      - {series: 'raft_peer_active{group="demo",node="1",peer="2"}', values: '1x4 0x12 1x22'}
      - {series: 'raft_peer_active{group="demo",node="1",peer="3"}', values: '1x8 0 1x8 0 1x8 0 1x10'}
    promql_expr_test:
      - expr: count by (peer) (ALERTS{alertname="RaftMemberFlapping"})
        eval_time: 10m
        exp_samples: [{labels: '{peer="3"}', value: 1}]
  - name: a node that a partition leaves alone
    interval: 15s
    input_series:
      - {series: 'raft_leader_node{group="demo",node="3",instance="c"}', values: '1x4 0x36'}
      - {series: 'raft_member{group="demo",node="3",instance="c"}', values: '1x40'}
      - {series: 'raft_leader_node{group="demo",node="1",instance="a"}', values: '1x40'}
      - {series: 'raft_member{group="demo",node="1",instance="a"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 5m
        alertname: RaftNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, group: demo, node: 3, instance: c}
            exp_annotations:
              summary: 'Node 3 of demo knows no leader: it is cut off, or no majority is up'
              description: 'Run raftctl status demo on each machine. Start the stopped nodes. If all run, check the firewall between them.'
              runbook_url: 'file:///usr/share/doc/raft-tools/html/reference/states.html#no-leader'
  - name: a node that lags; the other one is as far as the load lets it be
    interval: 15s
    input_series:
      - {series: 'raft_leader{group="demo",node="1"}', values: '1x40'}
      - {series: 'raft_log_last_index{group="demo",node="1"}', values: '1000+100x40'}
      - {series: 'raft_peer_match_index{group="demo",node="1",peer="2"}', values: '990+100x40'}
      - {series: 'raft_peer_match_index{group="demo",node="1",peer="3"}', values: '990+10x40'}
      - {series: 'raft_peer_active{group="demo",node="1",peer="2"}', values: '1x40'}
      - {series: 'raft_peer_active{group="demo",node="1",peer="3"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 5m
        alertname: RaftMemberLags
        exp_alerts:
          - exp_labels: {severity: warning, group: demo, node: 1, peer: 3}
            exp_annotations:
              summary: 'Node 3 of demo lacks entries that are a minute old: its disk or the network is slow'
              description: 'Watch the column BEHIND of raftctl top demo on the leader. If it does not shrink, check that disk and network.'
              runbook_url: 'file:///usr/share/doc/raft-tools/html/reference/states.html#a-member-lags'
  - name: nobody lags behind a former leader, whose series have ended while Prometheus was down
    interval: 15s
    input_series:
      - {series: 'raft_leader{group="demo",node="1"}', values: '1x4 0x36'}
      - {series: 'raft_log_last_index{group="demo",node="1"}', values: '1000+100x40'}
      - {series: 'raft_peer_match_index{group="demo",node="1",peer="2"}', values: '1000+100x4'}
      - {series: 'raft_peer_active{group="demo",node="1",peer="2"}', values: '1x4'}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftMemberLags, exp_alerts: []}
  - name: a slow disk
    interval: 15s
    input_series:
      - {series: 'raft_election_timeout_seconds{group="demo",node="1"}', values: '1x40'}
      - {series: 'raft_election_timeout_seconds{group="demo",node="2"}', values: '1x40'}
      - {series: 'raft_disk_last_write_seconds{group="demo",node="1"}', values: '0.001x40'}
      - {series: 'raft_disk_last_write_seconds{group="demo",node="2"}', values: '0.001x40'}
      - {series: 'raft_disk_running_write_seconds{group="demo",node="1"}', values: '0x40'}
      - {series: 'raft_disk_running_write_seconds{group="demo",node="2"}', values: '0x4 30x36'}
    alert_rule_test:
      - eval_time: 5m
        alertname: RaftDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, group: demo, node: 2}
            exp_annotations:
              summary: 'A write to the log of node 2 of demo took 30s: a leader may step down'
              description: 'Check that disk, and look for other writers on it.'
              runbook_url: 'file:///usr/share/doc/raft-tools/html/reference/states.html#a-disk-is-slow'
  - name: a full log
    interval: 15s
    input_series:
      - {series: 'raft_log_full{group="demo",node="1"}', values: '0x40'}
      - {series: 'raft_log_full{group="demo",node="2"}', values: '0x4 1x36'}
      - {series: 'raft_log_free_bytes{group="demo",node="2"}', values: '5x40'}
      - {series: 'raft_log_size_bytes{group="demo",node="2"}', values: '1000x40'}
    alert_rule_test:
      - eval_time: 5m
        alertname: RaftLogFull
        exp_alerts:
          - exp_labels: {severity: critical, group: demo, node: 2}
            exp_annotations:
              summary: 'The log of node 2 of demo is full'
              description: 'No data is lost, so delete nothing. Run raftctl status demo there, which names the remedy.'
              runbook_url: 'file:///usr/share/doc/raft-tools/html/reference/states.html#the-log-is-full'
      - {eval_time: 5m, alertname: RaftLogFills, exp_alerts: []}
  - name: a group that stays stopped, beside a running one of the same name
    interval: 1m
    input_series:
      - {series: 'raft_group_up{group="web",node="1",group_id="0xa",instance="a"}', values: '1x10 0x190'}
      - {series: 'raft_member{group="web",node="1",instance="a"}', values: '1x10 stale'}
      - {series: 'raft_groups{instance="a"}', values: '1x10 0x190'}
      - {series: 'raft_configured_groups{instance="a"}', values: '1x200'}
      - {series: 'raft_group_up{group="web",node="1",group_id="0xb",instance="b"}', values: '1x200'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 30m, exp_samples: [{labels: '{}', value: 2}]}
      - expr: 'count by (alertname, instance, group_id) (ALERTS{alertstate="firing"})'
        eval_time: 3h
        exp_samples:
          - {labels: '{alertname="RaftGroupStopped",instance="a"}', value: 1}
          - {labels: '{alertname="RaftGroupDown",group_id="0xa"}', value: 1}
  - name: clusters that differ in their job, or only in their id, do not mask each other
    interval: 1m
    input_series:
      - {series: 'raft_service_running{group="web",node="1",instance="a",job="production"}', values: '0x20'}
      - {series: 'raft_service_running{group="web",node="1",instance="a",job="staging"}', values: '1x20'}
      - {series: 'raft_service_running{group="web",node="2",instance="b",job="staging"}', values: '0x20'}
      - {series: 'raft_service_starts_total{group="web",node="1",instance="a",job="production"}', values: '0x5 2x15'}
      - {series: 'raft_service_starts_total{group="web",node="1",instance="a",job="staging"}', values: '0x5 2x15'}
      - {series: 'raft_service_running{group="web",node="1",instance="c",job="node"}', values: '0x20'}
      - {series: 'raft_group_up{group="web",node="1",instance="c",job="node",group_id="0xc"}', values: '1x20'}
      - {series: 'raft_service_running{group="web",node="1",instance="d",job="node"}', values: '1x20'}
      - {series: 'raft_group_up{group="web",node="1",instance="d",job="node",group_id="0xd"}', values: '1x20'}
    promql_expr_test:
      - expr: 'count by (alertname, job, group_id) (ALERTS)'
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RaftServiceDown",job="production"}', value: 1}
          - {labels: '{alertname="RaftServiceDown",job="node",group_id="0xc"}', value: 1}
  - name: one absent raft-etcd is a warning, and a store without any is critical
    interval: 1m
    input_series:
      - {series: 'up{job="raft-etcd",instance="a"}', values: '0x20'}
      - {series: 'up{job="raft-etcd",instance="b"}', values: '1x10 0x10'}
      - {series: 'up{job="raft-etcd",instance="c",group="other"}', values: '1x20'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, instance) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples: [{labels: '{alertname="RaftEtcdDown",severity="warning",instance="a"}', value: 1}]
      - expr: 'count by (alertname, group, instance) (ALERTS{alertstate="firing",severity="critical"})'
        eval_time: 20m
        exp_samples: [{labels: '{alertname="RaftEtcdDown"}', value: 1}]
  - name: one state machine keeps crashing, one restarts twice, and one loads for nine minutes
    interval: 1m
    input_series:
      - {series: 'raft_state_machine_fit{group="demo",node="1",instance="a"}', values: '1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1x20'}
      - {series: 'raft_state_machine_fit{group="demo",node="2",instance="b"}', values: '1 0 1 0 1x34'}
      - {series: 'raft_state_machine_fit{group="demo",node="3",instance="c"}', values: '1 0x8 1x28'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, node) (max_over_time(ALERTS{alertstate="firing"}[35m]))'
        eval_time: 35m
        exp_samples: [{labels: '{alertname="RaftStateMachineDown",severity="warning",node="1"}', value: 1}]
      - {expr: ALERTS, eval_time: 35m, exp_samples: []}
