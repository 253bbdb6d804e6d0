# For acl.tokens.replication on the servers of a secondary datacenter.
acl      = "write"
operator = "write"
service_prefix "" {
  policy     = "read"
  intentions = "read"
}
