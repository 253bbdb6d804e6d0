# Alert rules for the jobs in prometheus.yml. The agents need telemetry.disable_hostname = true.
groups:
  - name: consul
    rules:
      # Starts from the target list, so that the alert also fires when every server is down.
      - alert: ConsulNoLeader
        expr: |
          count by (datacenter) (up{job="consul-servers"})
            unless on (datacenter) (consul_server_isLeader == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Datacenter {{ $labels.datacenter }} has no leader"
          description: "No reachable server is the leader, so writes fail. Start the stopped servers, and run consul-fast doctor."

      # Autopilot reports a healthy cluster again once it has removed a dead server, so the rule also counts the Raft peers.
      - alert: ConsulServerMissing
        expr: |
          max by (datacenter) (consul_autopilot_healthy == 0)
            or
          max by (datacenter) (consul_raft_peers and consul_server_isLeader == 1)
            < count by (datacenter) (up{job="consul-servers"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "A server in datacenter {{ $labels.datacenter }} is unhealthy or has left the cluster"
          description: "The cluster tolerates fewer failures than planned. Run consul-fast doctor to find the server."

      - alert: ConsulTargetDown
        expr: up{job=~"consul-servers|consul-clients"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus cannot scrape the agent at {{ $labels.instance }}"
          description: "The agent is down, or the certificate or token is invalid. The Prometheus targets page shows the error."

      - alert: ConsulBackupStale
        expr: |
          time() - consul_snapshot_schedule_last_success
            > 2 * (consul_snapshot_schedule_interval > 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The server at {{ $labels.instance }} has missed two scheduled snapshots"
          description: "Search the server's log for \"scheduled snapshot failed\"."

      # The second condition skips short-lived certificates that are renewed on time, such as those of auto_encrypt.
      - alert: ConsulCertificateExpiring
        expr: |
          consul_agent_tls_cert_expiry < 7 * 24 * 3600
            and consul_agent_tls_cert_expiry < 0.05 * consul_agent_tls_cert_lifetime
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of the agent at {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Run consul-fast doctor for the command that renews it. The agent reloads it without a restart."

      # The servers report the members_tls metrics for all live agents, including those that Prometheus does not scrape.
      - alert: ConsulCAExpiring
        expr: min by (datacenter) (consul_members_tls_ca_expiry) < 90 * 24 * 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A CA in datacenter {{ $labels.datacenter }} expires in {{ $value | humanizeDuration }}"
          description: "All TLS connections fail once it has expired. Run consul-fast init rotate-ca, or rotate it in your own PKI."

      - alert: ConsulCertificateRenewalOverdue
        expr: max by (datacenter) (consul_members_tls_renewal_overdue) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Certificate renewal is overdue on {{ $value }} of the agents in datacenter {{ $labels.datacenter }}"
          description: "Run consul-fast doctor to find the agents. Their logs have the reason."

      # Lower the threshold if your own tools issue short-lived certificates.
      - alert: ConsulManualCertificateExpiring
        expr: min by (datacenter) (consul_members_tls_manual_cert_expiry) < 28 * 24 * 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A manually renewed certificate in datacenter {{ $labels.datacenter }} expires in {{ $value | humanizeDuration }}"
          description: "Run consul-fast doctor to find the agent, and replace its certificate file."

      - alert: ConsulCertificateExpired
        expr: min by (datacenter) (consul_members_tls_cert_expiry) <= 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The certificate of an agent in datacenter {{ $labels.datacenter }} has expired"
          description: "Run consul-fast doctor to find the agent, and the command that renews it."

      - alert: ConsulCertificateNotYetValid
        expr: max by (datacenter) (consul_members_tls_cert_not_yet_valid) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The certificate of an agent in datacenter {{ $labels.datacenter }} is not valid yet"
          description: "A clock is or was wrong. Run consul-fast doctor to find the agent."

      - alert: ConsulMeshRootExpiring
        expr: min by (datacenter) (consul_mesh_active_root_ca_expiry) < 90 * 24 * 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The mesh root of datacenter {{ $labels.datacenter }} expires in {{ $value | humanizeDuration }}"
          description: "All mesh connections fail once it has expired. Run consul-fast connect ca rotate in the primary datacenter."

      - alert: ConsulMeshIntermediateExpired
        expr: min by (datacenter) (consul_mesh_active_signing_ca_expiry) <= 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The certificate that signs mesh certificates in datacenter {{ $labels.datacenter }} has expired"
          description: "Run consul-fast doctor for the reason why it was not renewed."

      - alert: ConsulVaultTokenExpired
        expr: min by (datacenter) (consul_mesh_ca_vault_token_ttl) <= 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The Vault token of the mesh CA in datacenter {{ $labels.datacenter }} has expired"
          description: "Run consul-fast doctor for the reason why it was not renewed."

      - alert: ConsulGatewayCertificateExpiring
        expr: min by (datacenter) (consul_mesh_gateway_cert_expiry) < 28 * 24 * 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "An inline certificate in datacenter {{ $labels.datacenter }} expires in {{ $value | humanizeDuration }}"
          description: "Run consul-fast doctor to find the config entry, and write it with a new certificate."

      - alert: ConsulDiskAlmostFull
        expr: consul_server_disk_free_bytes / consul_server_disk_size_bytes < 0.1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The data directory of the server at {{ $labels.instance }} has {{ $value | humanizePercentage }} free space"
          description: "The server cannot store writes once the disk is full. Free some space or enlarge the disk."

      # A server without a limit reports 0.
      - alert: ConsulKVStoreAlmostFull
        expr: consul_kvs_store_bytes / (consul_kvs_store_limit_bytes > 0) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The KV store has reached {{ $value | humanizePercentage }} of its limit on the server at {{ $labels.instance }}"
          description: "At the limit, the leader rejects writes that grow the store. Run consul-fast doctor -only=kv."

      # Only the agents that enable external_checks report a value.
      - alert: ConsulExternalChecksStopped
        expr: max by (datacenter) (consul_external_checks_active) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "No agent runs the external checks of datacenter {{ $labels.datacenter }}"
          description: "Dead services stay in DNS. Run consul-fast doctor -only=services on an agent that enables external_checks."

      # Only the leader reports a value. A lost connection counts as unhealthy after two minutes.
      - alert: ConsulPeeringUnhealthy
        expr: max by (datacenter, peer_name) (consul_peering_healthy == 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The peering {{ $labels.peer_name }} of datacenter {{ $labels.datacenter }} is unhealthy"
          description: "Imported and exported services may be out of date. Run consul-fast doctor -only=peering for the last error."

      - alert: ConsulSlowDisk
        expr: |
          rate(consul_raft_log_sync_sum[2m]) / rate(consul_raft_log_sync_count[2m]) >= 100
        for: 5m
        labels:
          severity: warning
          area: performance
        annotations:
          summary: "Disk syncs are slow on the server at {{ $labels.instance }}"
          description: "Run consul-fast doctor -only=performance for the cause and a remedy."

      # The server is throttled, uses all its cores, or waits for a core longer than it runs.
      - alert: ConsulCPUShortage
        expr: |
          avg_over_time(consul_server_cpu_throttled[2m]) >= 0.25
            or
          avg_over_time(consul_server_cpu_used[2m]) >= 0.85 * consul_server_cpu_limit
            or
          avg_over_time(consul_server_cpu_waiting[2m]) >= clamp_min(avg_over_time(consul_server_cpu_used[2m]), 1)
        for: 5m
        labels:
          severity: warning
          area: performance
        annotations:
          summary: "The server at {{ $labels.instance }} lacks CPU"
          description: "Run consul-fast doctor -only=performance for the cause and a remedy."

      - alert: ConsulMemoryShortage
        expr: |
          consul_server_heap_live_bytes / consul_server_heap_limit_bytes >= 0.8
            or
          avg_over_time(consul_server_gc_paused[2m]) >= 0.2
        for: 5m
        labels:
          severity: warning
          area: performance
        annotations:
          summary: "The server at {{ $labels.instance }} lacks memory"
          description: "Run consul-fast doctor -only=performance for the cause and a remedy."

      # The follower is far away, loses packets, or stores entries late. Exclude a distant read replica by its peer_id.
      - alert: ConsulSlowFollower
        expr: |
          rate(consul_raft_replication_heartbeat_sum[2m]) / rate(consul_raft_replication_heartbeat_count[2m]) >= 100
            or
          rate(consul_raft_replication_heartbeat_sum[2m]) / rate(consul_raft_replication_heartbeat_count[2m])
            - ignoring (quantile) min_over_time(consul_raft_replication_heartbeat{quantile="0.5"}[2m]) >= 30
            or
          rate(consul_raft_replication_appendEntries_rpc_sum[2m])
            / rate(consul_raft_replication_appendEntries_rpc_count[2m]) >= 500
        for: 5m
        labels:
          severity: warning
          area: performance
        annotations:
          summary: "The follower {{ $labels.peer_id }} of the leader at {{ $labels.instance }} is slow"
          description: "Run consul-fast doctor -only=performance for the cause and a remedy."

      - alert: ConsulLimitReached
        expr: |
          sum by (datacenter, instance) (increase(consul_rpc_rate_limit_exceeded{mode="enforcing"}[2m])) >= 20
            or
          sum by (datacenter, instance) (increase(consul_client_rpc_exceeded[2m])) >= 20
            or
          sum by (datacenter, instance) (increase(consul_overload_rejected[2m])) >= 20
            or
          sum by (datacenter, instance) (increase(consul_http_connections_rejected[2m])) >= 20
            or
          sum by (datacenter, instance) (increase(consul_rpc_connections_rejected[2m])) >= 20
            or
          sum by (datacenter, instance) (increase(consul_http_watches_rejected[2m])) >= 20
        for: 5m
        labels:
          severity: warning
          area: performance
        annotations:
          summary: "A limit rejects requests or connections on the agent at {{ $labels.instance }}"
          description: "Run consul-fast doctor -only=performance on that agent, which names the limit."
