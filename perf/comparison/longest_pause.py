"""The longest pause of a server with a large state or many clients, as a steady stream of small reads sees it."""
import argparse
import concurrent.futures
import json
import os
import random
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from .bench import bench, latency
from .datacenter import set_key
from .fleet import SERVERS, Fleet, connections_allowed
from .pages import columns, thousands
from .servers import Agent, cluster, settle

READS_PER_SECOND = 500
KEYS_PER_SECOND, KEYS_PER_TRANSACTION = 4000, 50
INSTANCES_PER_SECOND, INSTANCES_PER_TRANSACTION = 500, 20
INSTANCES_PER_NODE, SERVICES = 10, 2000

Cells = Iterator[tuple[str, str | dict[str, str]]]
Table = Iterator[list[str]]


class Observation(NamedTuple):
    # The report of `bench`.
    reads: Any
    # Private memory.
    first_megabytes: float
    peak_megabytes: float
    cores: float


class ClientsRun(NamedTuple):
    leader: Observation
    # The clients that lost their session or registration.
    losses: int
    elections: int


# By program. Two tables describe the same run.
_clients_runs: dict[str, ClientsRun] = {}


def observe(server: Agent, seconds: float, interval: float, step: Callable[[], object], *flags: str) -> Observation:
    """Reads one key at a fixed rate, while `step` runs once per interval."""
    filled = peak = server.megabytes("RssAnon")
    cpu, begin, steps = server.cpu(), time.monotonic(), []
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        reading = pool.submit(bench, server, seconds, "-work=path", "-path=/v1/kv/ready", f"-rate={READS_PER_SECOND}",
                              "-connections=64", *flags)
        for number in range(round(seconds / interval)):
            time.sleep(max(0, begin + number * interval - time.monotonic()))
            steps.append(pool.submit(step))
            peak = max(peak, server.megabytes("RssAnon"))
        for each in steps:
            each.result()
        report = reading.result()
    return Observation(report, filled, peak, (server.cpu() - cpu) / (time.monotonic() - begin))


def describe(observed: Observation) -> Cells:
    yield "a read", {name: latency(observed.reads, share) for name, share in (("p99", "P99"), ("p99.9", "P99.9"), ("longest", "Max"))}
    yield "CPU", f"{observed.cores:.2f} cores"


def transact(server: Agent, operations: list[dict[str, Any]]) -> None:
    server.call("/v1/txn", json.dumps(operations).encode())


def churn(server: Agent, seconds: float, write: Callable[[Sequence[int]], None], rows: int, per_second: int, batch: int) -> Cells:
    """Writes all rows, and then observes the server while it rewrites random ones."""
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda first: write(range(first, min(first + batch, rows))), range(0, rows, batch)))
    time.sleep(5)
    observed = observe(server, seconds, batch / per_second, lambda: write(random.sample(range(rows), min(batch, rows))))
    yield from describe(observed)
    yield "private memory", {"at the start": f"{thousands(observed.first_megabytes)} MB",
                             "peak": f"{thousands(observed.peak_megabytes)} MB"}


def measure_keys(options: argparse.Namespace, program: str) -> Cells:
    def write(numbers: Sequence[int]) -> None:
        value = os.urandom(100)
        transact(server, [set_key(f"app/{number % 1000}/{number}", value) for number in numbers])

    with cluster(program, 1, raft_multiplier=1) as (server,):
        yield from churn(server, options.minutes * 60, write, options.keys, KEYS_PER_SECOND, KEYS_PER_TRANSACTION)


def set_instance(number: int, version: str) -> list[dict[str, Any]]:
    node, name = f"node-{number // INSTANCES_PER_NODE}", f"service-{number % SERVICES}"
    service = {"ID": f"{name}-{number}", "Service": name, "Port": 8000 + number % INSTANCES_PER_NODE,
               "Tags": ["http", f"zone-{number % 3}"], "Meta": {"version": version, "team": f"team-{number % 50}"}}
    check = {"Node": node, "CheckID": f"service:{name}-{number}", "Name": "HTTP check", "ServiceID": service["ID"], "Status": "passing",
             "Output": f"HTTP GET http://10.0.0.1:8000/health: 200 OK Output: {version}"}
    return [{"Service": {"Verb": "set", "Node": node, "Service": service}}, {"Check": {"Verb": "set", "Check": check}}]


def set_node(number: int) -> dict[str, Any]:
    address = f"10.{number >> 16}.{number >> 8 & 255}.{number & 255}"
    return {"Node": {"Verb": "set", "Node": {"Node": f"node-{number}", "Address": address, "Meta": {"rack": f"rack-{number % 200}"}}}}


def measure_catalog(options: argparse.Namespace, program: str) -> Cells:
    def write(numbers: Sequence[int]) -> None:
        version = os.urandom(8).hex()
        transact(server, [operation for number in numbers for operation in set_instance(number, version)])

    with cluster(program, 1, raft_multiplier=1) as (server,):
        for first in range(0, options.instances // INSTANCES_PER_NODE + 1, KEYS_PER_TRANSACTION):
            transact(server, [set_node(number) for number in range(first, first + KEYS_PER_TRANSACTION)])
        yield from churn(server, options.minutes * 60, write, options.instances, INSTANCES_PER_SECOND, INSTANCES_PER_TRANSACTION)


def count_clients(options: argparse.Namespace) -> int:
    return int(min(options.connected_clients, SERVERS * connections_allowed()))


def hold_clients(options: argparse.Namespace, program: str) -> ClientsRun:
    """Connects the clients and observes the leader, unless another table has already done so."""
    if program not in _clients_runs:
        with Fleet(program, options.level, options.raft_multiplier) as fleet:
            fleet.start(SERVERS)
            tokens, term = fleet.create_node_tokens(count_clients(options)), fleet.term()
            fleet.connect(fleet.servers, tokens)
            settle(fleet.servers, interval=1, timeout=30)
            leader = observe(fleet.current_leader(), options.minutes * 60, 1, lambda: None, f"-token={fleet.management_token}")
            _clients_runs[program] = ClientsRun(leader, fleet.count_losses(), fleet.term() - term)
    return _clients_runs[program]


def keys(options: argparse.Namespace, programs: list[str]) -> Table:
    title = f"{options.minutes:g} min, {thousands(options.keys)} keys of 100 bytes, {thousands(KEYS_PER_SECOND)} rewritten a second"
    yield from columns(title, programs, lambda program: measure_keys(options, program))


def catalog(options: argparse.Namespace, programs: list[str]) -> Table:
    title = f"{options.minutes:g} min, {thousands(options.instances)} instances with a check, {INSTANCES_PER_SECOND} rewritten a second"
    yield from columns(title, programs, lambda program: measure_catalog(options, program))


def clients(options: argparse.Namespace, programs: list[str]) -> Table:
    title = f"{options.minutes:g} min, the leader of three servers with {thousands(count_clients(options))} connected clients"
    yield from columns(title, programs, lambda program: describe(hold_clients(options, program).leader))
