"""Tens of thousands of simulated client agents, spread evenly over three servers. Each server has its own load generator process."""
import contextlib, json, resource, subprocess, sys, time
from .isolation import spawn
from .pages import thousands
from .servers import ROOT, cluster, cores_used, process_cpu, settle, total_cpu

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


def client_group(server, numbers):
    return LoadProcess("-work=client-group", f"-address={server.host}:8300", f"-first={numbers.start}", f"-connections={len(numbers)}")


def clients_allowed():
    """Each client needs a file descriptor in two processes, and a local port that is unique for its server."""
    with open("/proc/sys/net/ipv4/ip_local_port_range") as file:
        first, last = map(int, file.read().split())
    return SERVERS * (min(resource.getrlimit(resource.RLIMIT_NOFILE)[0], last - first) - RESERVED_FILES)


def time_change(leader, groups, version):
    """Changes the service that all clients watch, and returns the seconds until the last client has received it."""
    for group in groups:
        group.expect_change()
    begin = time.monotonic()
    leader.call("/v1/catalog/register", {"Node": "changing", "Address": "10.1.0.1", "Service": {"Service": "service-0", "Port": version}})
    return max(float(group.read()) for group in groups) - begin


def section(options, programs):
    count = min(options.clients, clients_allowed())
    yield [f"{thousands(count)} clients on three servers", "Consul.Fast"]
    with cluster(programs[0], SERVERS, raft_multiplier=5) as servers, contextlib.ExitStack() as stack:
        leader, begin = servers[0], time.monotonic()

        def term():
            return int(json.loads(leader.call("/v1/agent/self"))["Stats"]["raft"]["term"])

        first_term = term()
        groups = [stack.enter_context(client_group(server, range(count * index // SERVERS, count * (index + 1) // SERVERS)))
                  for index, server in enumerate(servers)]
        for group in groups:
            group.read()
        yield ["all have registered, created a session and started their queries", f"{time.monotonic() - begin:.1f} s"]
        loaded_term = term()
        settle(servers, interval=1, timeout=10)
        yield ["the leader's CPU while nothing changes", f"{100 * cores_used([leader], options.idle):.1f} % of a core"]

        delays, cpu_before = [], (total_cpu(servers), total_cpu(groups))
        for version in range(1, CHANGES + 1):
            delays.append(time_change(leader, groups, version))
            settle(servers, interval=0.5, timeout=5)
        yield ["a change has reached all: median; slowest of five", f"{sorted(delays)[CHANGES // 2]:.2f} s; {max(delays):.2f} s"]
        cpu = [(total_cpu(processes) - before) / CHANGES for processes, before in zip((servers, groups), cpu_before)]
        yield ["CPU time per change: the servers; the load generators", f"{cpu[0]:.2f} s; {cpu[1]:.2f} s"]
        yield ["the leader's memory; its peak", f"{thousands(leader.megabytes())} MB; {thousands(leader.megabytes('VmHWM'))} MB"]
        yield ["the larger follower's memory", f"{thousands(max(server.megabytes() for server in servers[1:]))} MB"]

        for group in groups:
            group.stop()
        yield ["sessions or registrations lost", str(sum(int(group.read()) for group in groups))]
        yield ["elections: while the clients register; afterwards", f"{loaded_term - first_term}; {term() - loaded_term}"]
