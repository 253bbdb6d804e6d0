"""How long the requests through a client agent wait while a server is stopped, crashed, frozen or slow."""
import argparse
import contextlib
import os
import re
import signal
import subprocess
import sys
import time
import urllib.error
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import NamedTuple

from .isolation import spawn
from .pages import columns
from .secured import SecuredCluster
from .servers import Agent, until

INTERVAL_SECONDS = 0.1
RETRY_SECONDS = 0.25
RETRY_SECONDS_MAX = 90
SYNC_SECONDS = 2


class Outcome(NamedTuple):
    seconds: float
    has_failed: bool


class Scenario(NamedTuple):
    title: str
    # Receives the cluster and the client's server. The context ends when the last request has started.
    fault: Callable[[SecuredCluster, Agent], contextlib.AbstractContextManager[None]]
    # For how long requests start.
    seconds: float = 3
    has_defaults: bool = False


@contextlib.contextmanager
def slow_disks(cluster: SecuredCluster, _: Agent) -> Iterator[None]:
    calls = "fsync,fdatasync"
    tracer = spawn("strace", "-f", "-qq", "-o", os.devnull, f"--trace={calls}", f"--inject={calls}:delay_enter={SYNC_SECONDS}s",
                   *(f"--attach={server.pid}" for server in cluster.servers))
    try:
        yield
        if tracer.poll() is not None:
            sys.exit("strace could not delay the syncs of the servers")
    finally:
        tracer.kill()
        tracer.wait()


@contextlib.contextmanager
def send_signal(server: Agent, number: signal.Signals) -> Iterator[None]:
    os.kill(server.pid, number)
    yield


SCENARIOS = [
    Scenario(f"all disks take {SYNC_SECONDS} s per sync", slow_disks, seconds=12),
    Scenario("the leader is stopped", lambda cluster, _: send_signal(cluster.leader, signal.SIGTERM)),
    Scenario("the leader is stopped, with defaults", lambda cluster, _: send_signal(cluster.leader, signal.SIGTERM), has_defaults=True),
    Scenario("the leader crashes", lambda cluster, _: send_signal(cluster.leader, signal.SIGKILL)),
    Scenario("the leader crashes, with defaults", lambda cluster, _: send_signal(cluster.leader, signal.SIGKILL), has_defaults=True),
    Scenario("the leader freezes", lambda cluster, _: send_signal(cluster.leader, signal.SIGSTOP)),
    Scenario("the client's own server freezes", lambda _, own: send_signal(own, signal.SIGSTOP)),
]


def count_bytes_sent(client: Agent, server: Agent) -> int:
    sockets = subprocess.check_output(["ss", "-HOtnip", "dst", f"{server.host}:8300"], text=True).splitlines()
    return sum(int(count) for line in sockets if f"pid={client.pid}," in line for count in re.findall(r"bytes_sent:(\d+)", line))


def try_next_server(cluster: SecuredCluster, client: Agent) -> Agent | None:
    """Moves the client to its next server, as an RPC without a route does. Returns that server if it is a follower."""
    with contextlib.suppress(urllib.error.HTTPError):
        cluster.read("/v1/kv/ready?dc=missing", client)
    before: dict[Agent, int] = {server: count_bytes_sent(client, server) for server in cluster.servers}
    cluster.write("/v1/kv/large", bytes(50_000), client)
    own = max(before, key=lambda server: count_bytes_sent(client, server) - before[server])
    return None if own is cluster.leader else own


def retry(request: Callable[[], object]) -> Outcome:
    """Retries a request until it succeeds, so that a quick error does not count as a short wait."""
    begin, has_failed = time.monotonic(), False
    while True:
        try:
            request()
            return Outcome(time.monotonic() - begin, has_failed)
        except OSError:
            if time.monotonic() - begin > RETRY_SECONDS_MAX:
                raise
            has_failed = True
            time.sleep(RETRY_SECONDS)


def describe(requests: list[Future[Outcome]]) -> str:
    outcomes = [request.result() for request in requests]
    failures = sum(outcome.has_failed for outcome in outcomes)
    return f"{max(outcome.seconds for outcome in outcomes):.2f} s" + (f"; {failures} of {len(outcomes)} failed first" if failures else "")


def run(program: str, scenario: Scenario, level: int | None) -> dict[str, str]:
    with SecuredCluster(program, None if scenario.has_defaults else level, raft_multiplier=None if scenario.has_defaults else 1) as cluster:
        cluster.start()
        client = cluster.add_client()
        session = until("a session", lambda: cluster.write("/v1/session/create", {"TTL": "10m"}, client))["ID"]
        cluster.leader = cluster.current_leader()
        own = until("the client to use a follower", lambda: try_next_server(cluster, client))
        steps = round(scenario.seconds / INTERVAL_SECONDS)
        writes, reads = [], []
        with ThreadPoolExecutor(3 * steps) as pool, scenario.fault(cluster, own):
            for _ in range(steps):
                writes.append(pool.submit(retry, lambda: cluster.write(f"/v1/kv/probe/{time.monotonic_ns()}", b"yes", client)))
                reads.append(pool.submit(retry, lambda: cluster.read("/v1/kv/ready", client)))
                reads.append(pool.submit(retry, lambda: cluster.write(f"/v1/session/renew/{session}", b"", client)))
                time.sleep(INTERVAL_SECONDS)
        return {"writes": describe(writes), "reads and renewals": describe(reads)}


def section(options: argparse.Namespace, programs: list[str]) -> Iterator[list[str]]:
    yield from columns("The longest wait through a client agent", programs,
                       lambda program: ((scenario.title, run(program, scenario, options.level)) for scenario in SCENARIOS),
                       options.baseline)
