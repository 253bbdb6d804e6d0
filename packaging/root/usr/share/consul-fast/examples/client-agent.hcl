# A client agent. Copy this file to /etc/consul.d, where the agent reads every .hcl and .json file, and list the servers.
# After a change: consul-fast validate /etc/consul.d && systemctl reload consul-fast

data_dir = "/var/lib/consul-fast"

# The Consul version to behave as where versions conflict. Programs written for Consul 1.10 may need "1.10".
api_version = "1.21"

# retry_join = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]

# The address that other hosts connect to, if this host has several.
# bind_addr = "10.0.0.4"
