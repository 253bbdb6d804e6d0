# Scrapes a cluster with TLS and ACLs. Replace the addresses with those of your agents.
# Relative paths start at the directory of this file.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # The alert rules rely on the job names and on the datacenter label.
  # List every server: the rules compare this list with the servers in the cluster.
  - job_name: consul-servers
    scheme: https
    metrics_path: /v1/agent/metrics
    params:
      format: [prometheus]
    authorization:
      credentials_file: consul.token
    tls_config:
      ca_file: consul-agent-ca.pem
      server_name: server.dc1.consul
    static_configs:
      - targets: ["10.0.0.1:8501", "10.0.0.2:8501", "10.0.0.3:8501"]
        labels:
          datacenter: dc1

  - job_name: consul-clients
    scheme: https
    metrics_path: /v1/agent/metrics
    params:
      format: [prometheus]
    authorization:
      credentials_file: consul.token
    tls_config:
      ca_file: consul-agent-ca.pem
      server_name: client.dc1.consul
    static_configs:
      - targets: ["10.0.0.11:8501"]
        labels:
          datacenter: dc1
