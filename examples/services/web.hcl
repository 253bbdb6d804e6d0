# A service with an HTTP check. With ACLs, add a token that has service:write on "web".
service {
  name = "web"
  port = 8080
  tags = ["v2"]
  meta = { team = "storefront" }

  check {
    http     = "http://127.0.0.1:8080/"
    interval = "5s"
    timeout  = "2s"

    # Tolerates two failures in a row.
    failures_before_critical = 3
  }
}
