"""Real servers and client agents in an encrypted pool whose other members are simulated by perf/Gossip."""
import argparse
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence

from .isolation import spawn
from .pages import columns, thousands
from .secured import METRICS, SecuredCluster
from .servers import ROOT, Agent, cores_used, settle, total_cpu, until

SIMULATED_HOST = "127.0.82.1"
# Messages per second that reach each agent. A real pool delivers about 100 alive or 400 dead messages per second.
ALIVE_RATE, DEAD_RATE = 2000, 500
LONE_EVENTS, LONE_RATE = 100, 20
JOINS = 40
# Longer than the leader's full reconciliation takes to come around.
TIMEOUT = 100
FAILED_MEMBER = re.compile(r"serf\.lan: serf: EventMemberFailed: (\S+)")

Row = tuple[str, str | dict[str, str]]


def seconds_until(condition: Callable[[], bool], interval: float = 0.1) -> float | None:
    """Returns None after the timeout."""
    begin = time.monotonic()
    while (elapsed := time.monotonic() - begin) < TIMEOUT:
        if condition():
            return elapsed
        time.sleep(interval)
    return None


def show_seconds(seconds: float | None) -> str:
    return f"over {TIMEOUT} s" if seconds is None else f"{seconds:.1f} s"


class WholeDatacenter(SecuredCluster):
    def __init__(self, program: str, level: int | None, size: int) -> None:
        super().__init__(program, level, raft_multiplier=5, log_level="INFO", **METRICS)
        self._size, self._tenth = size, size // 10
        self._clients: list[Agent] = []

    @property
    def _agents(self) -> list[Agent]:
        return [*self.servers, *self._clients]

    def measure(self) -> Iterator[Row]:
        self.start()
        self._clients.append(self.add_client())
        until("the client agent", lambda: self._count(self.leader, "members") == len(self._agents))
        self._start_simulation()
        term = self.term()
        for phase in (self._start_cold, self._join_agents, self._change_lone_members, self._lose_a_tenth, self._change_all_tags,
                      self._join_in_a_burst, self._restart_followers):
            yield from phase()
        elections = self.term() - term
        self._restart(self.leader)
        self.leader = self.current_leader()
        yield "elections, apart from the leader's own restart", str(elections)
        yield "real agents that were declared failed", str(len(self._find_failed_agents()))
        yield "resident memory", {"the leader": f"{self.leader.megabytes():.0f} MB",
                                  "a client agent": f"{self._clients[0].megabytes():.0f} MB"}

    def _start_simulation(self) -> None:
        assembly = next(ROOT.glob("perf/Gossip/bin/Release/*/Consul.Fast.Perf.Gossip.dll"), None) or sys.exit("build perf/Gossip first")
        self._simulation = self.enter_context(spawn("dotnet", assembly, "members", SIMULATED_HOST, self.gossip_key,
                                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.callback(self._simulation.kill)
        self._simulate("meet", self.leader.host)

    def _simulate(self, *command: object) -> int:
        print(*command, file=self._simulation.stdin, flush=True)
        return int(self._simulation.stdout.readline() or sys.exit("the simulated members have failed"))

    def _count(self, agent: Agent, what: str) -> int:
        return int(self.read("/v1/agent/self", agent)["Stats"]["serf_lan"][what])

    def _count_checks(self, state: str) -> int:
        return int(self.leader.call(f"/v1/health/state/{state}?stale", headers=self._headers).count(b'"simulated-'))

    def _spread(self, change: str, count: int, has_arrived: Callable[[Agent], bool]) -> None:
        """Changes the first members, and returns when all agents know. Retransmits if an agent has dropped packets."""
        rate, deadline = DEAD_RATE if change == "dead" else ALIVE_RATE, time.monotonic() + TIMEOUT
        self._simulate(change, 0, count, rate)
        while time.monotonic() < deadline:
            for _ in range(20):
                if all(map(has_arrived, self._agents)):
                    return
                time.sleep(0.05)
            self._simulate("repeat", 0, count, rate)

    def _start_cold(self) -> Iterator[Row]:
        self._spread("alive", self._size, lambda agent: self._count(agent, "members") == self._size + len(self._agents))
        yield ("all members join: until the catalog has them",
               show_seconds(seconds_until(lambda: self._count_checks("passing") == self._size, interval=1)))

    def _join_agents(self) -> Iterator[Row]:
        """Each server sends its members in its own order, so one client agent joins through each."""
        missed = 0
        for server in self.servers:
            client = self.add_client(server)
            self._clients.append(client)
            until("a join", lambda client=client: self._count(client, "members") > self._size)
            settle([client], 0.5, 30)
            missed += len(self.servers) - int(self.read("/v1/agent/self", client)["Stats"]["consul"]["known_servers"])
        yield f"{len(self.servers)} client agents join: servers that they do not find", str(missed)

    def _change_lone_members(self) -> Iterator[Row]:
        seconds = LONE_EVENTS / LONE_RATE
        settle(self._agents, 1, 10)
        idle = cores_used(self._clients, seconds)
        cpu = total_cpu(self._clients)
        self._simulate("alive", 0, LONE_EVENTS, LONE_RATE)
        each = (total_cpu(self._clients) - cpu - idle * seconds) / LONE_EVENTS / len(self._clients)
        yield "one member changes a tag: CPU per client agent", f"{each * 1e3:.2f} ms"
        yield "CPU per client agent while nothing changes", f"{idle / len(self._clients):.1%} of a core"

    def _lose_a_tenth(self) -> Iterator[Row]:
        self._spread("dead", self._tenth, lambda agent: self._count(agent, "failed") >= self._tenth)
        yield ("a tenth of the members fail: until their checks are critical",
               show_seconds(seconds_until(lambda: self._count_checks("critical") == self._tenth)))
        self._spread("alive", self._tenth, lambda agent: self._count(agent, "failed") == 0)
        yield "they return: until their checks are passing", show_seconds(seconds_until(lambda: self._count_checks("critical") == 0))

    def _change_all_tags(self) -> Iterator[Row]:
        cpu = total_cpu(self._agents)
        self._simulate("alive", 0, self._size, ALIVE_RATE)
        settle(self._agents, 1, 10)
        yield "every member changes a tag: CPU per agent", f"{(total_cpu(self._agents) - cpu) / len(self._agents):.1f} s"

    def _join_in_a_burst(self) -> Iterator[Row]:
        server = self.servers[-1]
        allocated, cpu = self.allocated([server]), server.cpu()
        served = self._simulate("join", server.host, self._size, JOINS)
        cpu, allocated = server.cpu() - cpu, self.allocated([server]) - allocated
        yield f"{JOINS} concurrent joins", {
            "the server's CPU per join": f"{cpu / JOINS * 1e3:.0f} ms", "its allocation per join": f"{allocated / JOINS / 1e6:.1f} MB",
            "served": str(served)}

    def _restart_followers(self) -> Iterator[Row]:
        slowest = max(self._restart(server) for server in self.servers if server is not self.leader)
        yield "a follower is killed: until it has restarted and forwards a write", show_seconds(slowest)

    def _restart(self, server: Agent) -> float:
        server.restart()
        until("a restarted server", lambda: self.write("/v1/kv/ready", b"again", server))
        seconds = time.monotonic() - server.begin
        until("a restarted server's members", lambda: self._count(server, "members") > self._size)
        settle(self._agents, 1, 10)
        return float(seconds)

    def _find_failed_agents(self) -> set[str]:
        failed = {name for agent in self._agents for name in FAILED_MEMBER.findall(agent.log.read_text(errors="replace"))}
        return failed & {agent.name for agent in self._agents}


def section(options: argparse.Namespace, programs: Sequence[str]) -> Iterator[list[str]]:
    def measure(program: str) -> Iterator[Row]:
        with WholeDatacenter(program, options.level, options.members) as datacenter:
            yield from datacenter.measure()

    yield from columns(f"{thousands(options.members)} simulated members", programs, measure)
