# Registers the service web and its sidecar, and discovers other services. A token with -service-identity=web has the same permissions.
service "web" { policy = "write" }
service "web-sidecar-proxy" { policy = "write" }
service_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
