"""The workloads that address servers directly, without TLS or ACLs.

Each section takes the options and the binaries (Consul.Fast first), and yields its table's header and rows.
"""
import base64, concurrent.futures, contextlib, json, os, pathlib, re, shutil, statistics, struct, subprocess, sys, tempfile, time
from .isolation import spawn
from .pages import columns, thousands
from .servers import OURS, ROOT, Agent, Etcd, Nginx, Sender, cluster, until

CPU = "ServerCpuMicrosecondsPerRequest"
KEY = "/v1/kv/key"
WATCHERS = 5000
WAKE = "wake and respond to one of 5,000 blocking queries"
# By cluster size: the workload name, the index of the target server (0 is the leader), and the flags for `bench`.
REQUESTS = {
    1: [("read a key", 0, ["-work=get"]),
        ("write a key of 512 bytes", 0, ["-work=put"]),
        ("list 100 services", 0, ["-work=path", "-path=/v1/catalog/services"]),
        ("health of a service with 100 instances", 0, ["-work=path", "-path=/v1/health/service/web?passing"])],
    3: [("three servers: read at a follower (`?stale`)", 1, ["-work=path", f"-path={KEY}?stale"]),
        ("three servers: read through a follower", 1, ["-work=get"]),
        ("three servers: `?consistent` read", 0, ["-work=path", f"-path={KEY}?consistent"]),
        ("three servers: write", 0, ["-work=put"])],
}


def run(*words):
    done = subprocess.run(words, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(done.stdout + done.stderr)
    return done.stdout


def project(name, *flags):
    return run("dotnet", "run", "--project", ROOT / "perf" / name, "-c", "Release", "--no-build", "--", *flags)


def number(pattern, text):
    """Returns the number that matches the # placeholder in the pattern."""
    return float(re.search(pattern.replace("#", r"\s*(-?[\d.]+)"), text)[1])


def bench(servers, seconds, *flags, asked=0):
    ids = ",".join(str(server.pid) for server in servers)
    return json.loads(run(OURS, "bench", f"-http-addr={servers[asked].url}", f"-pid={ids}", f"-duration={seconds:g}s", "-format=json", *flags))


def watch(server, seconds):
    return bench([server], seconds, "-work=watch", f"-connections={WATCHERS}")


def wake(server):
    """Counts only the CPU time between each change and its last response."""
    result = watch(server, 3)
    return result | {CPU: result["Changes"]["ServerCpuMicrosecondsPerUpdate"]}


def parked_bytes(server: Agent) -> float:
    """Returns the server's anonymous memory per watcher, just before the first change."""
    def has_changed() -> bool:
        return any(entry["Key"].endswith("/first") and entry["Flags"] for entry in json.loads(server.call("/v1/kv/?recurse")))

    sizes = [server.megabytes("RssAnon")]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(watch, server, 2)
        while concurrent.futures.wait([running], 0.1).not_done:
            size = server.megabytes("RssAnon")
            if has_changed():
                break
            sizes.append(size)
        running.result()
    return (sizes[-1] - sizes[0]) * 1e6 / WATCHERS


def latency(result, share):
    return f"{result['LatencyMicroseconds'][share] / 1000:.1f} ms"


def in_turn(options, *measures):
    """Returns each round's results, sorted by CPU time ratio. Only measurements taken within seconds of each other are comparable."""
    rounds = [[measure() for measure in measures] for _ in range(options.rounds)]
    return sorted(rounds, key=lambda results: results[0][CPU] / (results[1][CPU] if len(results) > 1 else 1))


def middle(ordered):
    return ordered[len(ordered) // 2]


def requests(options, programs):
    def row(work, clusters, measure):
        rounds = in_turn(options, *[lambda each=each: measure(each) for each in clusters])
        results = middle(rounds)
        slow = [middle(sorted(each, key=lambda result: result["LatencyMicroseconds"]["P99"])) for each in zip(*rounds)]
        cells = [cell for result, p99 in zip(results, slow) for cell in (f"{result[CPU]:,.1f} µs", latency(p99, "P99"))]
        return [work, *cells, *[f"{other[CPU] / results[0][CPU]:.1f}" for other in results[1:]]]

    yield ["work", "CPU", "p99", "Consul: CPU", "p99", "times cheaper"]
    for size, works in REQUESTS.items():
        with contextlib.ExitStack() as stack:
            clusters = [stack.enter_context(cluster(program, size)) for program in programs]
            for servers in clusters:
                servers[0].call(KEY, bytes(512))
                servers[0].fill()
            for work, asked, flags in works:
                yield row(work, clusters, lambda servers: bench(servers, options.seconds, *flags, asked=asked))
            if size == 1:
                yield row(WAKE, clusters, lambda servers: wake(servers[0]))


def grpc(etcd, seconds, method, message):
    body = etcd.folder / "message"
    body.write_bytes(struct.pack(">BI", 0, len(message)) + message)
    before = etcd.cpu()
    text = run("h2load", "-c64", "-m1", f"-D{1000 * seconds:.0f}ms", "-d", body, "-H", "content-type: application/grpc", f"{etcd.url}/etcdserverpb.KV/{method}")
    cpu = etcd.cpu() - before
    # A gRPC error has status 200, so only etcd's own counters show it. The end of the run cancels the requests in flight.
    handled = re.findall(rf'grpc_server_handled_total{{grpc_code="(\w+)",grpc_method="{method}".*}} (\S+)', etcd.call("/metrics").decode())
    errors = sum(float(count) for code, count in handled if code != "OK")
    if number(r"\(#\) data", text) == 0 or errors > 0.02 * sum(float(count) for _, count in handled):
        sys.exit(f"etcd refused {method}:\n{text}")
    return {CPU: cpu * 1e6 / number("# succeeded", text)}


def others(options, programs):
    yield ["work", "other server", "its CPU", "Consul.Fast's CPU, relative to it"]
    with cluster(programs[0], 1) as servers:
        def row(work, measure, name, its_measure):
            ours, its = middle(in_turn(options, measure, its_measure))
            return [work, name, f"{its[CPU]:.1f} µs", f"{ours[CPU] / its[CPU]:.2f}"]

        read, write = [lambda flag=flag: bench(servers, options.seconds, flag) for flag in ("-work=get", "-work=put")]
        with Sender() as sender:
            until("the sender", lambda: sender.call("/"))
            yield row(WAKE, lambda: wake(servers[0]), "a C program that only sends", lambda: wake(sender))
        if shutil.which("nginx"):
            with Nginx() as nginx:
                until("nginx", lambda: nginx.call("/"))
                yield row("read a key", read, "nginx, a constant", lambda: bench([nginx], options.seconds, "-work=path", f"-path={KEY}"))
        if shutil.which("etcd") and shutil.which("h2load"):
            with Etcd() as etcd:
                until("etcd", lambda: b"true" in etcd.call("/health"))
                name = f"etcd {json.loads(etcd.call('/version'))['etcdserver']}, gRPC"
                # Protobuf: field 1 is the key, field 2 the value.
                key, value = b"\x0a\x03key", b"\x12\x80\x04" + os.urandom(512)
                yield row("write a key", write, name, lambda: grpc(etcd, options.seconds, "Put", key + value))
                yield row("read a key", read, name, lambda: grpc(etcd, options.seconds, "Range", key))


def side_by_side(measure):
    """Turns a function that yields (name, value) pairs for one binary into a section with one column per binary."""
    return lambda options, programs: columns("", programs, lambda program: measure(options, program))


@side_by_side
def waiting(options, program):
    with cluster(program, 1) as (server,):
        # Consul.Fast trims its heap one second after startup, which must not affect the per-query measurement.
        time.sleep(2)
        each = parked_bytes(server)
        yield "memory for each of 5,000 blocking queries, with its connection", f"{each / 1000:.1f} KB"
        starts = []
        for _ in range(5):
            with Agent(program) as client:
                until("the client agent", lambda: client.call("/v1/agent/members"), pause=0.002)
                starts.append(time.monotonic() - client.begin)
        yield "a client agent, from its start to the first response", f"{statistics.median(starts) * 1000:.0f} ms"
        with Agent(program, f"-join={server.host}") as client:
            time.sleep(20)
            sizes = [time.sleep(1) or (client.megabytes(), client.megabytes("RssAnon")) for _ in range(40)]
            yield "its idle memory, the median of seconds 20 to 60", {
                kind: f"{statistics.median(each):.1f} MB" for kind, each in zip(("resident", "anonymous"), zip(*sizes))}


def clients(options, programs):
    def is_measuring() -> bool:
        return any(name.endswith("-service-0") and b"-node-0" in follower.call(f"/v1/catalog/service/{name}")
                   for name in json.loads(follower.call("/v1/catalog/services")))

    count = min(options.clients, 10_000)
    flags = ["-work=clients", f"-connections={count}"]
    yield [f"{thousands(count)} clients on three servers", "Consul.Fast"]
    with cluster(programs[0], 3) as (leader, follower, _):
        result = bench([leader], 3 * options.seconds, *flags)
        yield ["all have connected and registered", f"{result['Clients']['ConnectSeconds']:.1f} s"]
        yield ["the leader's memory", f"{result['ServerMemoryBytes'] / 1e6:.0f} MB"]
        yield ["a change has reached all: slowest", f"{result['Changes']['ReachedAllMicroseconds']['Max'] / 1e6:.2f} s"]
        # The RPCs to the killed server fail, so this run's exit code is 1.
        with spawn(OURS, "bench", f"-http-addr={follower.url}", f"-duration={10 * options.seconds:g}s", "-format=json", *flags,
                   stdout=subprocess.PIPE) as process:
            until("the first change", is_measuring, pause=0.5)
            leader.kill()
            result = json.loads(process.stdout.read() or sys.exit("bench has failed"))
    yield ["the leader is killed: the slowest update", latency(result, "Max")]
    yield ["failed RPCs and updates", thousands(sum(failure["Count"] for failure in result["Failures"]))]
    yield ["sessions or registrations lost", str(result["Clients"]["LostSessions"])]


@side_by_side
def page(options, program):
    def register(numbers, status="passing"):
        operations = [operation for n in numbers for operation in (
            {"Service": {"Verb": "set", "Node": f"node-{n % 100}", "Service": {"ID": f"s-{n}", "Service": f"s-{n}", "Tags": ["a", "b"]}}},
            {"Check": {"Verb": "set", "Check": {"Node": f"node-{n % 100}", "CheckID": f"s-{n}", "ServiceID": f"s-{n}", "Status": status}}})]
        server.call("/v1/txn", json.dumps(operations).encode())

    def cost(asked, changed, form=""):
        before = server.cpu() + client.cpu()
        for number in changed:
            register([number], "critical")
            asked.call("/v1/internal/ui/services" + form, headers={"Accept-Encoding": "gzip"})
        return (server.cpu() + client.cpu() - before) * 1000 / len(changed)

    first = {"?summary": [], "": []}
    for form in [*first] * 3:
        with cluster(program, 1) as (server,), Agent(program, f"-join={server.host}") as client:
            server.fill()
            for start in range(0, 10_000, 25):
                register(range(start, start + 25))
            until("the client agent", lambda: client.call("/v1/kv/ready"))
            first[form].append(cost(server, [0], form))
            if len(first[""]) == 3:
                later = cost(server, range(1, 21)), cost(client, range(21, 41))
    yield "10,000 services: CPU for a server's first list, as the web UI requests it", f"{min(first['?summary']):.0f} ms"
    yield "its first list in full", f"{min(first['']):.0f} ms"
    yield "in full after each change", f"{later[0]:.0f} ms"
    yield "the same at a client agent, with its server", f"{later[1]:.0f} ms"


def while_saving(server, pause, *measures):
    """Runs the measurements concurrently while saving snapshots repeatedly."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = [pool.submit(measure) for measure in measures]
        while concurrent.futures.wait(running, pause).not_done:
            server.call("/v1/snapshot")
        return [each.result() for each in running]


def archive(keys):
    with tempfile.NamedTemporaryFile() as file:
        project("State", f"-keys={keys}", "-value=512", f"-archive={file.name}")
        return pathlib.Path(file.name).read_bytes()


@side_by_side
def snapshots(options, program):
    saved = archive(130_000)
    with cluster(program, 1) as servers:
        begin = time.monotonic()
        servers[0].call("/v1/snapshot", saved)
        yield f"restoring a snapshot of {len(saved) / 1e6:.0f} MB", {
            "duration": f"{time.monotonic() - begin:.1f} s", "peak memory": f"{servers[0].megabytes('VmHWM'):.0f} MB"}
        write = lambda: bench(servers, 3 * options.seconds, "-work=put")
        alone, (saving,) = write(), while_saving(servers[0], 0, write)
        yield "55,000 writes over 64 connections, by their rate", f"{55_000 / alone['RequestsPerSecond']:.1f} s"
        yield "their p99", {"alone": latency(alone, "P99"), "while snapshots are saved continuously": latency(saving, "P99")}


def stolen():
    """Returns the CPU steal time in seconds."""
    return int(pathlib.Path("/proc/stat").read_text().split()[8]) / os.sysconf("SC_CLK_TCK")


def pauses(options, programs):
    yield [f"{options.minutes:g} min, 130,000 keys saved every 10 s", "p99", "p99.9", "longest"]
    works = {"5,000 reads a second": ["-work=get", "-rate=5000", "-connections=64"],
             "1,000 writes a second": ["-work=put", "-rate=1000", "-connections=64"]}
    with cluster(programs[0], 1) as servers:
        servers[0].call("/v1/snapshot", archive(130_000))
        before = stolen()
        results = while_saving(servers[0], 10, *[lambda flags=flags: bench(servers, 60 * options.minutes, *flags) for flags in works.values()])
    for work, result in zip(works, results):
        yield [work, *[latency(result, share) for share in ("P99", "P99.9", "Max")]]
    yield [f"CPU steal time during the run: {stolen() - before:.1f} s"]


def gc(options, programs):
    """Rewrites many keys on three servers with the shortest Raft timeouts, while reading from the leader's own state."""
    keys, batch = options.keys, 64

    def term():
        return int(json.loads(leader.call("/v1/agent/self"))["Stats"]["raft"]["term"])

    def write(first):
        # Each pass has its own value, because a write that changes nothing replaces no entry.
        value = base64.b64encode(bytes([first // keys % 256]) * 100).decode()
        # A stride that is coprime with the number of keys scatters each transaction over the whole tree.
        names = (f"key/{number * 7919 % keys:07}" for number in range(first, first + batch))
        body = json.dumps([{"KV": {"Verb": "set", "Key": name, "Value": value}} for name in names]).encode()
        until("a transaction", lambda: leader.call("/v1/txn", body))

    yield [f"1.5 min, three servers, {thousands(keys)} keys", "Consul.Fast"]
    with cluster(programs[0], 3, raft_multiplier=1) as (leader, *_), concurrent.futures.ThreadPoolExecutor(3) as pool:
        before = term()
        list(pool.map(write, range(0, keys, batch)))
        reading = pool.submit(bench, [leader], 90, "-work=path", "-path=/v1/kv/ready?stale", "-rate=1000", "-connections=64")
        written = 0
        while not reading.done():
            write(keys + written)
            written += batch
        yield ["keys rewritten", thousands(written)]
        for name, share in (("p99", "P99"), ("longest", "Max")):
            yield [f"1,000 reads a second at the leader: {name}", latency(reading.result(), share)]
        yield ["elections, including those during the initial load", str(term() - before)]


SECTIONS = {"requests": requests, "others": others, "waiting": waiting, "clients": clients, "page": page,
            "snapshots": snapshots, "pauses": pauses, "gc": gc}
