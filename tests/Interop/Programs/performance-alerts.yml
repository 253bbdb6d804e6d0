# Input for "promtool test rules".
rule_files: [../../../examples/prometheus/alerts.yml]
tests:
  - name: each cause raises its alert, and a busy but healthy server raises none
    interval: 30s
    input_series:
      - { series: 'consul_raft_log_sync_count{instance="healthy"}', values: 0+100x20 }
      - { series: 'consul_raft_log_sync_sum{instance="healthy"}', values: 0+1200x20 }
      - { series: 'consul_server_cpu_used{instance="healthy"}', values: 2.5x20 }
      - { series: 'consul_server_cpu_limit{instance="healthy"}', values: 4x20 }
      - { series: 'consul_server_cpu_waiting{instance="healthy"}', values: 0.8x20 }
      - { series: 'consul_server_cpu_throttled{instance="healthy"}', values: 0.05x20 }
      - { series: 'consul_server_gc_paused{instance="healthy"}', values: 0.04x20 }
      - { series: 'consul_server_heap_live_bytes{instance="healthy"}', values: 600x20 }
      - { series: 'consul_server_heap_limit_bytes{instance="healthy"}', values: 1000x20 }
      - { series: 'consul_raft_replication_heartbeat_count{instance="healthy", peer_id="1"}', values: 0+60x20 }
      - { series: 'consul_raft_replication_heartbeat_sum{instance="healthy", peer_id="1"}', values: 0+4200x20 }
      - { series: 'consul_raft_replication_heartbeat{instance="healthy", peer_id="1", quantile="0.5"}', values: 68x20 }
      - { series: 'consul_rpc_rate_limit_exceeded{instance="healthy", mode="permissive"}', values: 0+100x20 }
      - { series: 'consul_raft_log_sync_count{instance="idle"}', values: 5x20 }
      - { series: 'consul_raft_log_sync_sum{instance="idle"}', values: 9000x20 }

      - { series: 'consul_raft_log_sync_count{instance="disk"}', values: 0+10x20 }
      - { series: 'consul_raft_log_sync_sum{instance="disk"}', values: 0+20000x20 }
      - { series: 'consul_server_cpu_throttled{instance="throttled"}', values: 0.9x20 }
      - { series: 'consul_server_cpu_used{instance="saturated"}', values: 3.9x20 }
      - { series: 'consul_server_cpu_limit{instance="saturated"}', values: 4x20 }
      - { series: 'consul_server_cpu_used{instance="starved"}', values: 0.3x20 }
      - { series: 'consul_server_cpu_waiting{instance="starved"}', values: 2x20 }
      - { series: 'consul_server_gc_paused{instance="paused"}', values: 0.5x20 }
      - { series: 'consul_server_heap_live_bytes{instance="full"}', values: 900x20 }
      - { series: 'consul_server_heap_limit_bytes{instance="full"}', values: 1000x20 }
      - { series: 'consul_raft_replication_heartbeat_count{instance="lossy", peer_id="1"}', values: 0+60x20 }
      - { series: 'consul_raft_replication_heartbeat_sum{instance="lossy", peer_id="1"}', values: 0+4200x20 }
      - { series: 'consul_raft_replication_heartbeat{instance="lossy", peer_id="1", quantile="0.5"}', values: 1x20 }
      - { series: 'consul_raft_replication_heartbeat_count{instance="distant", peer_id="1"}', values: 0+60x20 }
      - { series: 'consul_raft_replication_heartbeat_sum{instance="distant", peer_id="1"}', values: 0+9000x20 }
      - { series: 'consul_raft_replication_appendEntries_rpc_count{instance="lagging", peer_id="1"}', values: 0+10x20 }
      - { series: 'consul_raft_replication_appendEntries_rpc_sum{instance="lagging", peer_id="1"}', values: 0+9000x20 }
      - { series: 'consul_rpc_rate_limit_exceeded{instance="limited", mode="enforcing"}', values: 0+100x20 }
      - { series: 'consul_http_connections_rejected{instance="crowded"}', values: 0+100x20 }
    promql_expr_test:
      - eval_time: 9m
        expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        exp_samples:
          - { labels: '{alertname="ConsulSlowDisk", instance="disk"}', value: 1 }
          - { labels: '{alertname="ConsulCPUShortage", instance="throttled"}', value: 1 }
          - { labels: '{alertname="ConsulCPUShortage", instance="saturated"}', value: 1 }
          - { labels: '{alertname="ConsulCPUShortage", instance="starved"}', value: 1 }
          - { labels: '{alertname="ConsulMemoryShortage", instance="paused"}', value: 1 }
          - { labels: '{alertname="ConsulMemoryShortage", instance="full"}', value: 1 }
          - { labels: '{alertname="ConsulSlowFollower", instance="lossy"}', value: 1 }
          - { labels: '{alertname="ConsulSlowFollower", instance="distant"}', value: 1 }
          - { labels: '{alertname="ConsulSlowFollower", instance="lagging"}', value: 1 }
          - { labels: '{alertname="ConsulLimitReached", instance="limited"}', value: 1 }
          - { labels: '{alertname="ConsulLimitReached", instance="crowded"}', value: 1 }
