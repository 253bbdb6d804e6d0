# Input for "promtool test rules", for the certificate rules that a live test cluster cannot trigger quickly.
rule_files: [../../../examples/prometheus/alerts.yml]
tests:
  - name: only the datacenter with problems raises alerts, once for all its servers
    interval: 1m
    input_series:
      - { series: 'consul_members_tls_ca_expiry{datacenter="dc1", instance="a"}', values: 7689600x10 } # 89 days
      - { series: 'consul_members_tls_ca_expiry{datacenter="dc1", instance="b"}', values: 7689600x10 }
      - { series: 'consul_members_tls_ca_expiry{datacenter="dc2", instance="c"}', values: 7862400x10 } # 91 days
      - { series: 'consul_members_tls_renewal_overdue{datacenter="dc1", instance="a"}', values: 2x10 }
      - { series: 'consul_members_tls_renewal_overdue{datacenter="dc1", instance="b"}', values: 2x10 }
      - { series: 'consul_members_tls_renewal_overdue{datacenter="dc2", instance="c"}', values: 0x10 }
      - { series: 'consul_members_tls_manual_cert_expiry{datacenter="dc1", instance="a"}', values: 518400x10 } # 6 days
      - { series: 'consul_members_tls_manual_cert_expiry{datacenter="dc2", instance="c"}', values: NaN NaN NaN NaN NaN NaN NaN }
      - { series: 'consul_mesh_active_root_ca_expiry{datacenter="dc1", instance="a"}', values: 7689600x10 }
      - { series: 'consul_mesh_active_root_ca_expiry{datacenter="dc1", instance="b"}', values: NaN NaN NaN NaN NaN NaN NaN }
    alert_rule_test:
      - eval_time: 6m
        alertname: ConsulMeshRootExpiring
        exp_alerts:
          - exp_labels: { datacenter: dc1, severity: warning }
            exp_annotations:
              summary: The mesh root of datacenter dc1 expires in 89d 0h 0m 0s
              description: All mesh connections fail once it has expired. Run consul-fast connect ca rotate in the primary datacenter.
      - eval_time: 6m
        alertname: ConsulCAExpiring
        exp_alerts:
          - exp_labels: { datacenter: dc1, severity: warning }
            exp_annotations:
              summary: A CA in datacenter dc1 expires in 89d 0h 0m 0s
              description: All TLS connections fail once it has expired. Run consul-fast init rotate-ca, or rotate it in your own PKI.
      - eval_time: 6m
        alertname: ConsulCertificateRenewalOverdue
        exp_alerts:
          - exp_labels: { datacenter: dc1, severity: warning }
            exp_annotations:
              summary: Certificate renewal is overdue on 2 of the agents in datacenter dc1
              description: Run consul-fast doctor to find the agents. Their logs have the reason.
      - eval_time: 6m
        alertname: ConsulManualCertificateExpiring
        exp_alerts:
          - exp_labels: { datacenter: dc1, severity: warning }
            exp_annotations:
              summary: A manually renewed certificate in datacenter dc1 expires in 6d 0h 0m 0s
              description: Run consul-fast doctor to find the agent, and replace its certificate file.
