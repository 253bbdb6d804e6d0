#!/bin/sh
# Runs a command of the binary, or another program. The binary itself implements the other conventions of HashiCorp's image.

# The binary's commands take precedence over programs of the same name, such as "join". It exits with 127 for an unknown command.
is_other_program() {
    command -v -- "$1" >/dev/null || return 1
    /usr/bin/consul "$1" -help >/dev/null 2>&1
    [ $? = 127 ]
}

# The chart's warnings do not apply outside Kubernetes.
if [ "${CONSUL_FAST_IMAGE-}" = helm ] && [ -z "${KUBERNETES_SERVICE_HOST-}" ]; then CONSUL_FAST_IMAGE=standard; fi

case ${1-} in
    # Under the name "consul", the agent would treat its command like "consul agent", and could omit files of /consul/config.
    agent | default-agent) set -- /usr/bin/consul-fast "$@" ;;
    *) is_other_program "${1-}" || set -- /usr/bin/consul "$@" ;;
esac
# tini forwards signals, and reaps the orphans of script checks and of probes that time out.
exec /usr/bin/tini -s -- "$@"
