# A service without a port. It reports its health at least once a minute, with PUT /v1/agent/check/pass/service:worker.
service {
  name = "worker"

  check {
    ttl                               = "1m"
    deregister_critical_service_after = "1h"
  }
}
