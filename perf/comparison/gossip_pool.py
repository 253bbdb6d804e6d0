"""Real agent processes in one encrypted gossip pool.

Membership is read from the agents' logs, because polling hundreds of member lists would cost more CPU time than the gossip itself.
"""
import contextlib, datetime, json, math, pathlib, re, statistics, sys, time
from .pages import thousands
from .secured import gossip_key
from .servers import Agent, cluster, cores_used, until

SERVERS, BATCH = 3, 10
DETECTION_TIMEOUT = 60
# An idle agent sends one probe and one acknowledgement per second.
IDLE_DATAGRAMS_PER_SECOND = 3
EVENT = re.compile(r"^(\S+) .*serf\.lan: serf: EventMember(Join|Failed): (\S+)", re.M)


class View:
    """The pool as one agent has logged it. Times are seconds since the epoch."""

    def __init__(self, agent):
        self.agent = agent
        self.joined = {}
        self.failures = []
        self._offset = 0

    def update(self):
        with self.agent.log.open("rb") as log:
            log.seek(self._offset)
            complete_lines = b"".join(log.read().rpartition(b"\n")[:2])
        self._offset += len(complete_lines)
        for stamp, event, name in EVENT.findall(complete_lines.decode(errors="replace")):
            logged = datetime.datetime.fromisoformat(stamp).timestamp()
            if event == "Join":
                self.joined.setdefault(name, logged)
            else:
                self.failures.append((name, logged))

    def time_of_failure(self, name, after):
        return next((logged for failed, logged in self.failures if failed == name and logged >= after), None)


def wait_for_all(views, condition, deadline):
    """Returns the views that meet the condition, as soon as all do or the deadline has passed."""
    while True:
        for view in views:
            view.update()
        found = [view for view in views if condition(view)]
        if len(found) == len(views) or time.time() > deadline:
            return found
        time.sleep(1)


def datagrams_sent():
    names, values = [line.split() for line in pathlib.Path("/proc/net/snmp").read_text().splitlines() if line.startswith("Udp:")]
    return int(values[names.index("OutDatagrams")])


def wait_until_quiet(size, deadline):
    """Returns whether the agents stopped retransmitting the joins before the deadline."""
    while time.time() < deadline:
        begin, before = time.monotonic(), datagrams_sent()
        time.sleep(2)
        if (datagrams_sent() - before) / (time.monotonic() - begin) < IDLE_DATAGRAMS_PER_SECOND * size:
            return True
    return False


def start_pool(stack, program, size):
    """Returns the servers and the client agents. The client agents start in batches, each after the previous batch responds."""
    settings = {"encrypt": gossip_key(), "log_level": "INFO", "raft_multiplier": 5}
    servers, clients = stack.enter_context(cluster(program, SERVERS, **settings)), []
    running = stack.enter_context(contextlib.ExitStack())
    # Kills all agents before waiting for any, so that the survivors do not gossip about the others during the cleanup.
    stack.callback(lambda: [agent.kill() for agent in servers + clients])
    for number in range(size - SERVERS):
        flags = [f"-retry-join={servers[number % SERVERS].host}", "-retry-interval=1s"]
        clients.append(running.enter_context(Agent(program, *flags, **settings)))
        if len(clients) % BATCH == 0:
            for client in clients[-BATCH:]:
                until(f"the agent on {client.host}", lambda: client.call("/v1/agent/services"))
    return servers, clients


def measure(options, program, size):
    with contextlib.ExitStack() as stack:
        servers, clients = start_pool(stack, program, size)
        started, views = time.time(), [View(agent) for agent in servers + clients]
        yield "starting the agents", f"{time.monotonic() - clients[0].begin:.1f} s"

        deadline, late = started + options.timeout, f"after {options.timeout} s"
        quiet = wait_until_quiet(size, deadline)
        yield "from the last start until gossip is idle", f"{time.time() - started:.0f} s" if quiet else f"not {late}"

        share = 100 * cores_used(clients, options.idle) / len(clients)
        yield "CPU per idle client agent", f"{share:.2f} % of a core" + ("" if quiet else " (not idle)")
        yield "memory per client agent (PSS)", f"{statistics.mean(client.proportional_megabytes() for client in clients):.1f} MB"

        # The logs have the times of the joins, so waiting for them can come after the other measurements.
        complete = wait_for_all(views, lambda view: len(view.joined) == size, deadline)
        times = sorted(max(0, max(view.joined.values()) - started) for view in complete)
        for percent in (50, 99, 100):
            needed = math.ceil(len(views) * percent / 100)
            yield (f"from the last start until {percent} % of the agents know all members",
                   f"{times[needed - 1]:.1f} s" if len(times) >= needed else f"{len(times)} agents {late}")
        alive = sum(member["Status"] == 1 for member in json.loads(servers[0].call("/v1/agent/members")))
        yield "members that a server then lists as alive", str(alive)

        victim, killed = clients[len(clients) // 2], time.time()
        victim.kill()
        survivors = [view for view in views if view.agent is not victim]
        informed = wait_for_all(survivors, lambda view: view.time_of_failure(victim.name, killed), killed + DETECTION_TIMEOUT)
        delays = [view.time_of_failure(victim.name, killed) - killed for view in informed]
        yield "an agent is killed: the first agent detects it", f"{min(delays):.1f} s" if delays else f"not after {DETECTION_TIMEOUT} s"
        yield ("all agents have detected it",
               f"{max(delays):.1f} s" if len(informed) == len(survivors) else f"{len(informed)} agents after {DETECTION_TIMEOUT} s")
        accused = {name for view in views for name, logged in view.failures if name != victim.name or logged < killed}
        yield "running agents that were ever declared failed", str(len(accused))


def table(options, programs, size):
    yield [f"{thousands(size)} agents", "Consul.Fast", "Consul"]
    rows = {}
    for program in programs:
        for name, value in measure(options, program, size):
            print(f"{pathlib.Path(program).name}: {name}: {value}", file=sys.stderr, flush=True)
            rows.setdefault(name, [name]).append(value)
    yield from rows.values()


def large(options, programs):
    """Runs without Consul, whose agents saturate a small machine before the pool is complete."""
    return table(options, programs[:1], options.agents)


def compared(options, programs):
    return table(options, programs, options.compared_agents)
