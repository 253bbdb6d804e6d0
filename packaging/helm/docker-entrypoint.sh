#!/bin/sh
# Runs the binary with the given arguments. The Helm chart puts the word "consul" before them.
[ "${1-}" != consul ] || shift
# Makes an agent warn if api_version is not set.
export CONSUL_FAST_IMAGE=helm
# tini forwards signals, and reaps the orphans of script checks and of probes that time out.
exec /usr/bin/tini -s -- /usr/bin/consul "$@"
