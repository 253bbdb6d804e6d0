# For the agent token of the node app-1. A token with -node-identity=app-1:dc1 has the same permissions.
node "app-1" { policy = "write" }
service_prefix "" { policy = "read" }
