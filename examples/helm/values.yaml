# Production values for HashiCorp's Helm chart. Pass the image with --set global.image=...
global:
  name: consul
  tls:
    enabled: true
  acls:
    manageSystemACLs: true
  gossipEncryption:
    autoGenerate: true
  metrics:
    enabled: true
    enableAgentMetrics: true
    # Gives gauges the names that the alerts and the dashboard use.
    disableAgentHostName: true

# The chart's controllers need the API of Consul 1.21. Servers and client agents must have the same api_version, acl and xds settings.
server:
  replicas: 3
  # With the short stabilization time, a restarted server is a voter again before the next one leaves.
  extraConfig: |
    {"api_version": "1.21", "acl": {"restrict_escape_hatches": true}, "xds": {"dynamic_updates": true},
     "autopilot": {"server_stabilization_time": "1s"}}

client:
  extraConfig: |
    {"api_version": "1.21", "acl": {"restrict_escape_hatches": true}, "xds": {"dynamic_updates": true}}
