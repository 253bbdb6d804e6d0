"""Thousands of simulated client agents, each with a mutual TLS connection and its own token. Each server has its own load generator."""
import contextlib, resource, statistics, subprocess, sys, tempfile, time
from .isolation import spawn
from .pages import columns, thousands
from .secured import SecuredCluster
from .servers import ROOT, cores_used, process_cpu, settle, total_cpu, until

SERVERS, CHANGES = 3, 5
# File descriptors that a server or a load generator needs besides the clients' connections.
RESERVED_FILES = 1000


class LoadProcess(contextlib.AbstractContextManager):
    """A `perf/Load` process; ClientGroupRun.cs and ProxiesRun.cs describe its input and output."""

    def __init__(self, *flags):
        assembly = next(ROOT.glob("perf/Load/bin/Release/*/Consul.Fast.Perf.Load.dll"), None)
        if not assembly:
            sys.exit("perf/Load is not built; run: dotnet build perf/Load -c Release")
        self._process = spawn("dotnet", assembly, *flags, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)

    def cpu(self):
        return process_cpu(self._process.pid)

    def read(self):
        return self._process.stdout.readline() or sys.exit("a load generator has failed")

    def expect_change(self, text=""):
        self._process.stdin.write(text + "\n")
        self.read()

    def stop(self):
        self._process.stdin.close()

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()


class Fleet(SecuredCluster):
    def connect(self, servers, tokens):
        """Spreads one client per token evenly over the servers, and waits until all have started their queries."""
        file = self.enter_context(tempfile.NamedTemporaryFile("w"))
        print(*tokens, sep="\n", file=file, flush=True)
        certificate, key = self.key_pair("client")
        self.groups, self._version = [], 0
        for index, server in enumerate(servers):
            first, end = len(tokens) * index // len(servers), len(tokens) * (index + 1) // len(servers)
            self.groups.append(self.enter_context(LoadProcess(
                "-work=client-group", f"-address={server.host}:8300", f"-first={first}", f"-connections={end - first}",
                f"-tokens={file.name}", f"-ca-file={self.ca_file}", f"-cert-file={certificate}", f"-key-file={key}")))
        for group in self.groups:
            group.read()

    def change(self):
        """Changes the service that all clients watch, and returns the seconds until the last client has received it."""
        for group in self.groups:
            group.expect_change()
        self._version += 1
        registration = {"Node": "changing", "Address": "10.1.0.1", "Service": {"Service": "service-0", "Port": self._version}}
        begin = time.monotonic()
        until("a change", lambda: self.write("/v1/catalog/register", registration))
        delay = max(float(group.read()) for group in self.groups) - begin
        settle(self.servers, interval=0.5, timeout=30)
        return delay

    def count_losses(self):
        """Stops the clients, and returns how many have lost their session or registration."""
        for group in self.groups:
            group.stop()
        return sum(int(group.read()) for group in self.groups)


def connections_allowed():
    """Returns the limit for one server. Each connection needs a file descriptor in two processes, and a local port."""
    with open("/proc/sys/net/ipv4/ip_local_port_range") as file:
        first, last = map(int, file.read().split())
    return min(resource.getrlimit(resource.RLIMIT_NOFILE)[0], last - first) - RESERVED_FILES


def describe_delays(delays):
    return {"median": f"{statistics.median(delays):.2f} s", "slowest of five": f"{max(delays):.2f} s"}


def measure_fan_out(options, program, count):
    with Fleet(program, options.level, options.raft_multiplier) as fleet:
        fleet.start(SERVERS)
        leader, *followers = servers = fleet.servers
        tokens = fleet.create_node_tokens(count)
        first_term, begin = fleet.term(), time.monotonic()
        fleet.connect(servers, tokens)
        yield "all have connected, registered, created a session and started their queries", f"{time.monotonic() - begin:.1f} s"
        settle(servers, interval=1, timeout=10)
        yield "the leader's CPU while nothing changes", f"{100 * cores_used([leader], options.idle):.1f} % of a core"

        cpu_before = total_cpu(servers), total_cpu(fleet.groups)
        delays = [fleet.change() for _ in range(CHANGES)]
        cpu = [(total_cpu(processes) - before) / CHANGES for processes, before in zip((servers, fleet.groups), cpu_before)]
        yield "a change has reached all", describe_delays(delays)
        yield "CPU time per change", {"servers": f"{cpu[0]:.2f} s", "load generators": f"{cpu[1]:.2f} s"}
        yield "the leader's peak memory", f"{thousands(leader.megabytes('VmHWM'))} MB"
        yield "the larger follower's memory", f"{thousands(max(server.megabytes() for server in followers))} MB"
        yield "sessions or registrations lost", str(fleet.count_losses())
        yield "elections", str(fleet.term() - first_term)


def section(options, programs):
    count = min(options.clients, SERVERS * connections_allowed())
    title = f"{thousands(count)} clients with mutual TLS and a token each, `raft_multiplier = {options.raft_multiplier}`"
    return columns(title, programs, lambda program: measure_fan_out(options, program, count))
