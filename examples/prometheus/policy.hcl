# Lets Prometheus read the metrics of every agent.
agent_prefix "" {
  policy = "read"
}
