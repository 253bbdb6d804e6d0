# Takes locks under locks/, from any node.
key_prefix "locks/" { policy = "write" }
session_prefix "" { policy = "write" }

# "consul-fast lock" reads the agent's node name.
agent_prefix "" { policy = "read" }
