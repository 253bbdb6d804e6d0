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

# The chart's controllers need the API of Consul 1.21. Servers and client agents must have the same settings.
server:
  replicas: 3
  extraConfig: |
    {"api_version": "1.21", "acl": {"restrict_escape_hatches": true}, "xds": {"dynamic_updates": true}}

client:
  extraConfig: |
    {"api_version": "1.21", "acl": {"restrict_escape_hatches": true}, "xds": {"dynamic_updates": true}}
