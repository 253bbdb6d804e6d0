"""The latency of other clients while one client floods an agent with expensive lists."""
import concurrent.futures, contextlib, http.client, json, os, re, signal, subprocess, sys, threading, time
from .datacenter import KEYS_PER_PREFIX, PREFIXES, Datacenter
from .isolation import spawn

FLOOD_CONNECTIONS = 64
FLOOD_PATH = "/v1/kv/app/?recurse"
PROBES_PER_SECOND = 200
PROBE_THREADS = 4
# An agent throttles a client after about two seconds.
ONSET_SECONDS = 3
QUIET_SECONDS, FLOOD_SECONDS = 8, 8


def probe(datacenter, agent, seconds):
    """Reads a key and renews a session at a fixed rate. Returns the p99 in milliseconds, measured from each request's due time."""
    requests = [("GET", "/v1/kv/app/1/1"), ("PUT", f"/v1/session/renew/{datacenter.session}")]
    begin = time.monotonic() + 0.05

    def send(first):
        latencies = []
        with contextlib.closing(http.client.HTTPConnection(agent.host, 8500, timeout=60)) as connection:
            connection.connect()
            for number in range(first, seconds * PROBES_PER_SECOND, PROBE_THREADS):
                due = begin + number / PROBES_PER_SECOND
                # Requests that are still unsent at the end count with the time that they have waited so far.
                if time.monotonic() < begin + seconds + 1:
                    time.sleep(max(0, due - time.monotonic()))
                    connection.request(*requests[number % len(requests)], headers={"X-Consul-Token": datacenter.token})
                    response = connection.getresponse()
                    response.read()
                    if response.status != 200:
                        sys.exit(f"another client's request failed with status {response.status}")
                latencies.append(time.monotonic() - due)
        return latencies

    with concurrent.futures.ThreadPoolExecutor(PROBE_THREADS) as pool:
        latencies = sorted(latency for part in pool.map(send, range(PROBE_THREADS)) for latency in part)
    return 1000 * latencies[len(latencies) * 99 // 100]


@contextlib.contextmanager
def flooding(datacenter, agent):
    """Floods the agent with a token whose lists are filtered by ACLs. Fills the yielded dictionary with the lists per second."""
    token = datacenter.team_tokens[0]
    if len(json.loads(agent.call(FLOOD_PATH, headers={"X-Consul-Token": token}))) != (PREFIXES - 1) * KEYS_PER_PREFIX:
        sys.exit("the list is incomplete")
    result, begin = {}, time.monotonic()
    command = ["wrk", "-t1", f"-c{FLOOD_CONNECTIONS}", "-d5m", "--timeout=1m", f"-HX-Consul-Token: {token}", agent.url + FLOOD_PATH]
    with spawn(*command, stdout=subprocess.PIPE, text=True) as wrk:
        try:
            time.sleep(ONSET_SECONDS)
            yield result
        finally:
            wrk.send_signal(signal.SIGINT)
        output = wrk.stdout.read()
    failed = re.search(r"responses: (\d+)", output)
    result["rate"] = (int(re.search(r"(\d+) requests in", output)[1]) - (int(failed[1]) if failed else 0)) / (time.monotonic() - begin)


@contextlib.contextmanager
def holding_session(datacenter):
    """Renews a session with the shortest TTL through the client agent. Yields a function that returns what has been lost."""
    def call(path, body=None):
        return json.loads(datacenter.client.call(path, body, {"X-Consul-Token": datacenter.token}))

    def renew():
        while not stopped.wait(5):
            with contextlib.suppress(OSError):
                call(f"/v1/session/renew/{session}", b"")

    def losses():
        lost = {"session": not call(f"/v1/session/info/{session}"), "leader": datacenter.term() != first_term}
        return ", ".join(name for name in lost if lost[name]) or "none"

    session, first_term = call("/v1/session/create", {"TTL": "10s", "Node": "n1", "Checks": []})["ID"], datacenter.term()
    stopped = threading.Event()
    threading.Thread(target=renew, daemon=True).start()
    try:
        yield losses
    finally:
        stopped.set()


def disable_protection(datacenter):
    for agent in datacenter.agents:
        file = agent.folder / "settings.json"
        settings = json.loads(file.read_text())
        settings["limits"]["overload_protection"] = False
        file.write_text(json.dumps(settings))
        os.kill(agent.pid, signal.SIGHUP)


def measure(datacenter, name):
    with datacenter.changing(), holding_session(datacenter) as losses:
        targets = {"a client agent": datacenter.client, "the leader": datacenter.leader}
        quiet = {target: probe(datacenter, agent, QUIET_SECONDS) for target, agent in targets.items()}
        for target, agent in targets.items():
            with flooding(datacenter, agent) as flood:
                flooded = probe(datacenter, agent, FLOOD_SECONDS)
            yield [f"{name}, on {target}", f"{quiet[target]:,.1f} ms", f"{flooded:,.1f} ms", f"{flooded / quiet[target]:,.1f}",
                   f"{flood['rate']:,.0f}", losses()]


def section(options, programs):
    yield [f"{FLOOD_CONNECTIONS} connections list {PREFIXES * KEYS_PER_PREFIX:,} keys", "other clients' p99 before", "during the flood",
           "factor", "lists per second", "lost"]
    for program, name in zip(programs, ("Consul.Fast", "Consul")):
        with Datacenter(program, options.level) as datacenter:
            datacenter.start()
            datacenter.fill()
            yield from measure(datacenter, name)
            if program == programs[0]:
                disable_protection(datacenter)
                yield from measure(datacenter, f"{name} without protection")
