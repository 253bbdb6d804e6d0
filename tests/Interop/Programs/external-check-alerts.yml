# Input for "promtool test rules".
rule_files: [../../../examples/prometheus/alerts.yml]
tests:
  - name: only a datacenter without an active agent raises the alert; a standby for consul-esm has no value
    interval: 1m
    input_series:
      - { series: 'consul_external_checks_active{datacenter="stopped", instance="a"}', values: 0x7 }
      - { series: 'consul_external_checks_active{datacenter="working", instance="b"}', values: 0x7 }
      - { series: 'consul_external_checks_active{datacenter="working", instance="c"}', values: 1x7 }
      - { series: 'consul_external_checks_active{datacenter="esm", instance="d"}', values: NaN NaN NaN NaN NaN NaN NaN }
    alert_rule_test:
      - eval_time: 6m
        alertname: ConsulExternalChecksStopped
        exp_alerts:
          - exp_labels: { datacenter: stopped, severity: warning }
            exp_annotations:
              summary: No agent runs the external checks of datacenter stopped
              description: Dead services stay in DNS. Run consul-fast doctor -only=services on an agent that enables external_checks.
