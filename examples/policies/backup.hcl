# Saves and restores snapshots. A snapshot contains all tokens, so this is as powerful as the management token.
acl = "write"
