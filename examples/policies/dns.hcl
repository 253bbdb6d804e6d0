# For acl.tokens.dns: resolves all services, nodes and prepared queries.
service_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
query_prefix "" { policy = "read" }
