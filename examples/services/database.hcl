# A service with two checks. The script check needs enable_local_script_checks, so this file belongs in the configuration directory.
service {
  name = "database"
  port = 5432

  checks = [
    { name = "accepts connections", tcp = "127.0.0.1:5432", interval = "5s" },
    { name = "not drained", args = ["sh", "-c", "test ! -e /etc/database.drain || exit 2"], interval = "5s" },
  ]
}
