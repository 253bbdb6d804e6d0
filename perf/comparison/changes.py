"""The cost of a small change to a large result: one key of a prefix, and one instance or check of a large catalog.

Every read has a node's own token, and goes through a real client agent, which reaches the servers over mutual TLS.
"""
import base64, contextlib, gzip, http.client, re, statistics, subprocess, sys
from .datacenter import VALUE, set_key
from .pages import columns, thousands
from .secured import SecuredCluster, concurrently
from .servers import settle, total_cpu, until

# The version numbers of the changes.
WARM_UP, MEASURED = range(3), range(3, 18)
PREFIX, PREFIX_KEYS = "config/", 1000
INSTANCES_PER_NODE, SERVICES, CRITICAL_WATCHERS = 100, 1000, 20
# Consul's limit for the operations in a transaction.
BATCH = 64


class Reader(contextlib.AbstractContextManager):
    """Repeats one read on its own connection. Accepts gzip, as Go clients do."""

    def __init__(self, agent, path, token):
        self._connection = http.client.HTTPConnection(agent.host, 8500, timeout=300)
        self._path, self._headers = path, {"X-Consul-Token": token, "Accept-Encoding": "gzip"}
        until("a client agent", lambda: agent.call(path, headers=self._headers))
        self.send()
        self.receive("")

    def send(self, query=""):
        self._connection.request("GET", self._path + query, headers=self._headers)

    def block(self):
        self.send(f"{'&' if '?' in self._path else '?'}index={self._index}")

    def receive(self, expected):
        response = self._connection.getresponse()
        body = response.read()
        if response.getheader("Content-Encoding") == "gzip":
            body = gzip.decompress(body)
        if response.status != 200 or expected.encode() not in body:
            sys.exit(f"the response to {self._path} does not contain '{expected}': {response.status} {body[:200]}")
        self._index = response.getheader("X-Consul-Index")

    def __exit__(self, *_):
        self._connection.close()


def transact(cluster, operations):
    concurrently(lambda first: cluster.write("/v1/txn", operations[first:first + BATCH]), range(0, len(operations), BATCH))


def median_cpu(change, versions, servers, agents):
    """Makes a change for each version. Returns the median milliseconds of CPU time until all are idle: for the servers, and the agents."""
    costs = []
    for version in versions:
        before = total_cpu(servers), total_cpu(agents)
        change(version)
        settle([*servers, *agents], interval=0.02, timeout=60)
        costs.append((total_cpu(servers) - before[0], total_cpu(agents) - before[1]))
    return [1000 * statistics.median(each) for each in zip(*costs)]


def wake(watchers, expected):
    """Receives each watcher's result, and starts its next blocking query."""
    for watcher in watchers:
        watcher.receive(expected)
        watcher.block()


def bytes_from_servers(agents):
    """Returns the bytes that the agents have received on their open connections to the RPC port, including the overhead of TLS."""
    sources = " or ".join(f"src {agent.host}" for agent in agents)
    sockets = subprocess.run(["ss", "-Htin", f"dport = :8300 and ( {sources} )"], capture_output=True, text=True, check=True).stdout
    return sum(map(int, re.findall(r"bytes_received:(\d+)", sockets))) or sys.exit("ss lists no connection from an agent to a server")


def measure_prefix(options, program):
    def change(version):
        value = f"version {version} for {len(watchers)}".encode().ljust(len(VALUE))
        cluster.write(f"/v1/kv/{PREFIX}{version * 37 % PREFIX_KEYS}", value)
        wake(watchers, base64.b64encode(value).decode())

    count = options.watching_agents
    with SecuredCluster(program, options.level) as cluster:
        cluster.start()
        transact(cluster, [set_key(f"{PREFIX}{number}", VALUE) for number in range(PREFIX_KEYS)])
        agents = [cluster.add_client() for _ in range(count)]
        tokens, watchers = cluster.create_node_tokens(count), []
        settle([*cluster.servers, *agents], interval=1, timeout=30)
        write_cpu, _ = median_cpu(change, MEASURED, cluster.servers, agents)
        watchers += [cluster.enter_context(Reader(agent, f"/v1/kv/{PREFIX}?recurse", token)) for agent, token in zip(agents, tokens)]
        for watcher in watchers:
            watcher.block()
        median_cpu(change, WARM_UP, cluster.servers, agents)
        settle([*cluster.servers, *agents], interval=1, timeout=30)
        before = bytes_from_servers(agents)
        server_cpu, agent_cpu = median_cpu(change, MEASURED, cluster.servers, agents)
        yield "sent by the servers, per agent", f"{(bytes_from_servers(agents) - before) / len(MEASURED) / count / 1000:.1f} KB"
        yield "the servers' CPU time per agent, without the write", f"{(server_cpu - write_cpu) / count:.2f} ms"
        yield "the agent's own CPU time, with its response", f"{agent_cpu / count:.2f} ms"


def prefix(options, programs):
    title = f"one of {thousands(PREFIX_KEYS)} keys changes, and {options.watching_agents} agents watch the prefix"
    return columns(title, programs, lambda program: measure_prefix(options, program))


def node_name(instance):
    return f"n{instance // INSTANCES_PER_NODE}"


def set_service(instance, tag="v1"):
    service = {"ID": f"i{instance}", "Service": f"svc{instance % SERVICES}", "Tags": ["http", tag], "Port": 80}
    return {"Service": {"Verb": "set", "Node": node_name(instance), "Service": service}}


def set_check(instance, status="passing", output="HTTP GET: 200 OK"):
    check = {"Node": node_name(instance), "CheckID": f"c{instance}", "Name": "http", "ServiceID": f"i{instance}",
             "Status": status, "Output": output}
    return {"Check": {"Verb": "set", "Check": check}}


def fill_catalog(cluster, count):
    transact(cluster, [{"Node": {"Verb": "set", "Node": {"Node": node_name(instance), "Address": "10.0.0.1"}}}
                       for instance in range(0, count, INSTANCES_PER_NODE)])
    transact(cluster, [set_service(instance) for instance in range(count)])
    transact(cluster, [set_check(instance) for instance in range(count)])


def measure_catalog(options, program):
    def list_services(version):
        cluster.write("/v1/txn", [set_service(0, f"tag-{version}")])
        lister.send()
        lister.receive(f'"tag-{version}"')

    def fail_check(version):
        cluster.write("/v1/txn", [set_check(version, "critical", f"failure {version}")])
        wake(watchers, f'"failure {version}"')

    def describe_cost(change):
        median_cpu(change, WARM_UP, cluster.servers, [agent])
        settle([*cluster.servers, agent], interval=1, timeout=30)
        costs = median_cpu(change, MEASURED, cluster.servers, [agent])
        return {name: f"{cost:.1f} ms" for name, cost in zip(("server", "client agent"), costs)}

    with SecuredCluster(program, options.level) as cluster:
        cluster.start(size=1)
        agent, tokens = cluster.add_client(), cluster.create_node_tokens(CRITICAL_WATCHERS)
        fill_catalog(cluster, options.instances)
        lister = cluster.enter_context(Reader(agent, "/v1/catalog/services", tokens[0]))
        yield "an instance changes, and the services are listed", describe_cost(list_services)
        watchers = [cluster.enter_context(Reader(agent, "/v1/health/state/critical", token)) for token in tokens]
        for watcher in watchers:
            watcher.block()
        yield f"a check fails, and {CRITICAL_WATCHERS} watchers receive the critical checks", describe_cost(fail_check)


def catalog(options, programs):
    title = f"{thousands(options.instances)} instances: CPU time"
    return columns(title, programs, lambda program: measure_catalog(options, program))
