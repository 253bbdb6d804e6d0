# Input for "promtool test rules".
rule_files: [../../../examples/prometheus/alerts.yml]
tests:
  - name: an unhealthy peering raises one alert; only the leader has a value
    interval: 1m
    input_series:
      - { series: 'consul_peering_healthy{datacenter="dc1", instance="a", peer_name="west", peer_id="1"}', values: 0 0 0 NaN NaN NaN NaN NaN }
      - { series: 'consul_peering_healthy{datacenter="dc1", instance="b", peer_name="west", peer_id="1"}', values: _ _ _ 0 0 0 0 1 }
      - { series: 'consul_peering_healthy{datacenter="dc1", instance="b", peer_name="working", peer_id="2"}', values: 1x7 }
      - { series: 'consul_peering_healthy{datacenter="dc1", instance="b", peer_name="pending", peer_id="3"}', values: NaN NaN NaN NaN NaN NaN NaN }
    alert_rule_test:
      - eval_time: 4m
        alertname: ConsulPeeringUnhealthy
      - eval_time: 6m
        alertname: ConsulPeeringUnhealthy
        exp_alerts:
          - exp_labels: { datacenter: dc1, peer_name: west, severity: warning }
            exp_annotations:
              summary: The peering west of datacenter dc1 is unhealthy
              description: Imported and exported services may be out of date. Run consul-fast doctor -only=peering for the last error.
      - eval_time: 7m
        alertname: ConsulPeeringUnhealthy
