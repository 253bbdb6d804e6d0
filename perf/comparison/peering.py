"""Two peered clusters that export all their services to each other, and a cluster without peers."""
import collections, re, socket, statistics, struct, time
from .pages import columns, thousands
from .secured import HTTPS_PORT, SecuredCluster, concurrently
from .servers import cores_used, settle, total_cpu, until

GRPC_TLS_PORT, DNS_PORT = 8503, 8600
INSTANCES, LARGE_INSTANCES, NODES = 10, 1000, 1000
BATCH, FAILURES, ROUNDS = 40, 20, 3
# Both clusters give their peering this name.
PEER = "other"
INSTANCE_ID = re.compile(rb"instance-[a-z0-9]+-\d+-of")


def instance(service, number, node, port=80):
    """Returns the operations of a transaction that registers an instance with a check."""
    name, identifier = f"node-{node}", f"instance-{service}-{number}-of"
    check = {"Node": name, "CheckID": identifier, "Name": "ready", "Status": "passing", "ServiceID": identifier}
    return [{"Node": {"Verb": "set", "Node": {"Node": name, "Address": f"10.1.{node // 250}.{1 + node % 250}"}}},
            {"Service": {"Verb": "set", "Node": name, "Service": {"ID": identifier, "Service": service, "Port": port, "Tags": ["v1"]}}},
            {"Check": {"Verb": "set", "Check": check}}]


class PeeredCluster(SecuredCluster):
    def __init__(self, program, options):
        # Coordinate updates would add to the counted Raft entries.
        super().__init__(program, options.level, options.mesh_raft_multiplier, ports={"https": HTTPS_PORT, "grpc_tls": GRPC_TLS_PORT},
                         peering={"enabled": True}, disable_coordinates=True)

    def register(self, instances):
        batches = [sum(instances[start:start + BATCH], []) for start in range(0, len(instances), BATCH)]
        concurrently(lambda batch: until("a transaction", lambda: self.write("/v1/txn", batch)), batches)

    def fill(self, services):
        self.register([instance(f"s{service}", number, (service * INSTANCES + number) % NODES)
                       for service in range(services) for number in range(INSTANCES)])

    def export_all(self):
        services = [{"Name": "*", "Consumers": [{"Peer": PEER}]}]
        until("the exports", lambda: self.write("/v1/config", {"Kind": "exported-services", "Name": "default", "Services": services}))

    def count_imports(self):
        return sum(service["InstanceCount"] for service in self.read(f"/v1/internal/ui/services?peer={PEER}"))

    def is_active(self):
        return self.read(f"/v1/peering/{PEER}")["State"] == "ACTIVE"

    def transfer_leadership(self):
        previous = self.current_leader()
        self.write("/v1/operator/raft/transfer-leader", b"", method="POST")
        until("another leader", lambda: self.current_leader() is not previous)

    def read_log(self, server):
        """Returns a server's last Raft index, and how often each instance occurs in its log files."""
        files = [file for file in (server.folder / "data/raft").rglob("*") if file.is_file() and "snapshots" not in file.parts]
        return (int(self.read("/v1/agent/self", server)["Stats"]["raft"]["last_log_index"]),
                collections.Counter(found for file in files for found in INSTANCE_ID.findall(file.read_bytes())))


def count_writes(importer, servers, action):
    """Describes what the importer appends to its Raft log because of an action."""
    leader = importer.current_leader()
    settle(servers, interval=0.5, timeout=30)
    first_index, before = importer.read_log(leader)
    action()
    settle(servers, interval=1, timeout=30)
    last_index, after = importer.read_log(leader)
    return {"Raft entries": str(last_index - first_index), "instances in them": str(len(after - before))}


def resolves(agent, name):
    question = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.settimeout(5)
        udp.sendto(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + question + struct.pack(">BHH", 0, 1, 1), (agent.host, DNS_PORT))
        _, flags, _, answers = struct.unpack_from(">4H", udp.recv(512))
    if flags & 15 not in (0, 3):
        raise OSError(f"{name} has the response code {flags & 15}")
    return answers > 0


def time_failures(exporter, importer):
    """Fails a check repeatedly, and yields the milliseconds until the importer's DNS omits its instance."""
    owner, resolver = exporter.add_client(), importer.add_client()
    until("a DNS token", lambda: importer.write("/v1/agent/token/dns", {"Token": importer.management_token}, resolver))
    until("a service", lambda: exporter.write("/v1/agent/service/register", {"Name": "probe", "Port": 80, "Check": {"TTL": "1h"}}, owner))
    name = f"probe.service.{PEER}.peer.consul"
    for _ in range(FAILURES):
        exporter.write("/v1/agent/check/pass/service:probe", b"", owner)
        until("the instance in DNS", lambda: resolves(resolver, name))
        time.sleep(0.2)
        begin = time.monotonic()
        exporter.write("/v1/agent/check/fail/service:probe", b"", owner)
        until("DNS to omit the instance", lambda: not resolves(resolver, name), pause=0.001)
        yield (time.monotonic() - begin) * 1000


def measure(options, program):
    with PeeredCluster(program, options) as east, PeeredCluster(program, options) as west:
        clusters = (east, west)
        for cluster in clusters:
            cluster.start()
            cluster.fill(options.exports)
            cluster.export_all()
        servers = east.servers + west.servers
        settle(servers, interval=0.5, timeout=30)
        terms = east.term() + west.term()
        token = until("a peering token", lambda: east.write("/v1/peering/token", {"PeerName": PEER}, method="POST"))
        begin, cpu = time.monotonic(), total_cpu(servers)
        west.write("/v1/peering/establish", {"PeerName": PEER} | token, method="POST")
        for cluster in clusters:
            until("the imports", lambda: cluster.count_imports() == options.exports * INSTANCES, pause=0.25)
        yield "first synchronization, in both directions", f"{time.monotonic() - begin:.1f} s"
        yield "CPU time of the six servers", f"{total_cpu(servers) - cpu:.1f} s"
        yield "elections", str(east.term() + west.term() - terms)

        settle(servers, interval=0.5, timeout=30)
        delays = list(time_failures(east, west))
        yield "a check fails, until the importer's DNS omits it", {
            "median": f"{statistics.median(delays):.0f} ms", f"slowest of {FAILURES}": f"{max(delays):.0f} ms"}

        def until_imported(port):
            until("the large service", lambda: sum(row["Service"]["Port"] for row in west.read(
                f"/v1/health/service/large?peer={PEER}")) == 80 * (LARGE_INSTANCES - 1) + port)

        def change():
            east.register([instance("large", 0, 0, port=81)])
            until_imported(81)

        def reconnect():
            east.transfer_leadership()
            until("the stream", lambda: east.is_active() and west.is_active())

        east.register([instance("large", number, number % NODES) for number in range(LARGE_INSTANCES)])
        until_imported(80)
        yield f"one instance of {thousands(LARGE_INSTANCES)} changes", count_writes(west, servers, change)
        yield "a reconnect with nothing changed", count_writes(west, servers, reconnect)


def section(options, programs):
    title = f"{thousands(options.exports)} services of {INSTANCES} instances each way, `raft_multiplier = {options.mesh_raft_multiplier}`"
    return columns(title, programs[:1], lambda program: measure(options, program))


def measure_without_peerings(options, program):
    with PeeredCluster(program, options) as cluster:
        cluster.start()
        servers = cluster.servers
        before = total_cpu(servers)
        cluster.fill(options.exports)
        microseconds = 1e6 * (total_cpu(servers) - before) / (options.exports * INSTANCES)
        settle(servers, interval=0.25, timeout=30)
        idle_percent = 100 * cores_used(servers, options.idle) / len(servers)
        return microseconds, idle_percent, statistics.mean(server.megabytes("RssAnon") for server in servers)


def without_peerings(options, programs):
    builds = {"Consul.Fast": programs[0]} | ({"earlier build": options.baseline} if options.baseline else {})
    yield [f"{thousands(options.exports * INSTANCES)} instances, and no peering", *builds]
    rounds = [[measure_without_peerings(options, program) for program in builds.values()] for _ in range(ROUNDS)]
    rows = [("the servers' CPU time per registration", "{:.0f} µs"), ("a server's idle CPU, of one core", "{:.1f} %"),
            ("a server's anonymous memory", "{:.0f} MB")]
    for index, (label, unit) in enumerate(rows):
        yield [label, *(unit.format(statistics.median(run[index] for run in runs)) for runs in zip(*rounds))]
