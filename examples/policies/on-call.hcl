# Runs doctor, and reads health, logs and Raft state. It changes nothing and reads no application's keys, but keyring:read reveals
# the gossip key.
agent_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
service_prefix "" { policy = "read" }
session_prefix "" { policy = "read" }
key_prefix "consul-fast/external-checks/" { policy = "read" }
operator = "read"
keyring  = "read"
