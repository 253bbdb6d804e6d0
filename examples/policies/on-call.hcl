# Runs doctor, and reads health, logs and Raft state. It changes nothing and reads no KV data, but keyring:read reveals the gossip key.
agent_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
service_prefix "" { policy = "read" }
session_prefix "" { policy = "read" }
operator = "read"
keyring  = "read"
