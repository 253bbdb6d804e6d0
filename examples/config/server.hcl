# One of three servers, with gossip encryption, TLS and default-deny ACLs. The node name is the host name.

datacenter = "dc1"
data_dir   = "/var/lib/consul-fast"
bind_addr  = "{{ GetPrivateIP }}"
retry_join = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]

encrypt = "GOSSIP_KEY"

ca_file                = "/etc/consul.d/tls/ca.pem"
cert_file              = "/etc/consul.d/tls/agent.pem"
key_file               = "/etc/consul.d/tls/agent-key.pem"
verify_incoming_rpc    = true
verify_outgoing        = true
verify_server_hostname = true

# HTTP and DNS stay on 127.0.0.1. HTTPS is for operators and Prometheus.
addresses { https = "{{ GetPrivateIP }}" }
ports { https = 8501 }

acl {
  enabled                  = true
  default_policy           = "deny"
  enable_token_persistence = true
  restrict_escape_hatches  = true
}

telemetry {
  prometheus_retention_time = "60s"
  disable_hostname          = true
}

server           = true
bootstrap_expect = 3

# Keeps a dead server listed until it is replaced.
autopilot { min_quorum = 3 }
performance { raft_multiplier = 1 }
connect { enabled = true }
ui_config { enabled = true }
