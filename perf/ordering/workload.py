"""Sends each kind of request to a traced production datacenter, and collects the methods that it calls."""
import contextlib
import itertools
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import time
import typing
from collections.abc import Callable, Sequence

from comparison import datacenter as data
from comparison import ordinary, workloads
from comparison.generators import Dns, Http
from comparison.paced import Flow, Sender

TRACER = pathlib.Path(__file__).with_name("tracer.py")
# Long enough for several rounds of gossip probes and Raft heartbeats.
IDLE_SECONDS = 3
FLOW_SECONDS = 0.5
SIGNAL_SECONDS = 0.1
ROUNDS = 3
WATCHED_KEY = "/v1/kv/watched"

Work = Callable[[], object]


class Trace:
    """The files that all tracers share."""

    def __init__(self, folder: pathlib.Path, binary: pathlib.Path, methods: dict[str, int]) -> None:
        (folder / "binary").symlink_to(binary)
        (folder / "breakpoints").write_text("\n".join(map(str, methods.values())))
        self._calls, self._position = folder / "calls", 0
        self._calls.touch()
        self._names = {address: name for name, address in methods.items()}
        os.environ["TRACE_FOLDER"] = str(folder)

    def take_calls(self) -> list[str]:
        """Returns the methods that were called since the last time, in the order of their first calls."""
        lines = self._calls.read_text().split("\n")[self._position:-1]
        self._position += len(lines)
        return [self._names[int(line)] for line in lines]


def _watch_key(datacenter: data.Datacenter) -> None:
    for _ in range(5):
        datacenter.write(WATCHED_KEY, str(time.time_ns()).encode())
        index = datacenter.read(WATCHED_KEY)[0]["ModifyIndex"]
        with socket.create_connection((datacenter.client.host, 8500), timeout=60) as watcher:
            watcher.sendall(f"GET {WATCHED_KEY}?index={index} HTTP/1.1\r\nHost: agent\r\n\r\n".encode())
            time.sleep(0.1)
            datacenter.write(WATCHED_KEY, b"changed")
            if not watcher.recv(4096).startswith(b"HTTP/1.1 200"):
                sys.exit("a blocking query failed")


def _list_work(datacenter: data.Datacenter, sender: Sender) -> dict[str, Work]:
    """Returns the kinds of work, the most common first."""
    def pace(flow: Flow) -> Work:
        return lambda: sender.run([flow], FLOW_SECONDS)

    def send(group: Sequence[Http | Dns]) -> Work:
        return lambda: [workload.verify(datacenter) for workload in group]

    def saturate() -> None:
        for name in ("key", "put", "txn-10", "health-15"):
            production[name].measure(datacenter, FLOW_SECONDS, 0)

    def look_up_change() -> None:
        datacenter.change()
        production["health-100"].verify(datacenter)

    read, write, health, register = ordinary.MIX
    groups = typing.cast(dict[str, dict[str, Http | Dns]], workloads.PRODUCTION)
    production = {name: workload for group in groups.values() for name, workload in group.items()}
    return {
        "Read a key": pace(read),
        "Write a key": pace(write),
        "Look up a service": pace(health),
        "Idle": lambda: time.sleep(IDLE_SECONDS),
        "DNS": send([workload for workload in production.values() if isinstance(workload, Dns)]),
        "New connections": send([production["key-new-connection"]]),
        "Heartbeats": send([production["renew"], production["ttl-pass"]]),
        "Look up a changed service": look_up_change,
        "Blocking queries": lambda: _watch_key(datacenter),
        "Register a service": pace(register),
        "Saturation": saturate,
        "Other requests": send(list(production.values())),
    }


def _trace_once(datacenter: data.Datacenter, trace: Trace, work: Work) -> list[str]:
    for agent in datacenter.agents:
        os.kill(agent.pid, signal.SIGUSR1)
    time.sleep(SIGNAL_SECONDS)
    work()
    return trace.take_calls()


def _trace_requests(datacenter: data.Datacenter, trace: Trace) -> dict[str, list[str]]:
    """Returns the methods of each kind of work, and then the other methods that the agents called."""
    groups: dict[str, list[str]] = {}
    occasional: list[str] = []
    initial: list[str] = []
    with contextlib.closing(Sender(datacenter.client.host, datacenter.token)) as sender:
        for title, work in _list_work(datacenter, sender).items():
            print(title, file=sys.stderr, flush=True)
            datacenter.prefer_follower()
            # The first run initializes, connects and fills caches.
            work()
            initial += trace.take_calls()
            # Periodic tasks run at the same time, but not in every round.
            rounds = [_trace_once(datacenter, trace, work) for _ in range(ROUNDS)]
            common = set(rounds[0]).intersection(*rounds)
            groups[title] = [method for method in rounds[-1] if method in common]
            occasional += itertools.chain(*rounds)
    # Sorting keeps the difference between two lists small.
    return groups | {"Occasional": sorted(occasional), "Startup and first use": sorted(initial)}


def _trace_commands(datacenter: data.Datacenter, trace: Trace) -> list[str]:
    options = [f"-http-addr={datacenter.client.url}", f"-token={datacenter.token}"]
    for command, arguments in ((["kv", "put"], ["key", "value"]), (["kv", "get"], ["key"]), (["members"], [])):
        subprocess.run([TRACER, *command, *options, *arguments], check=True, stdout=subprocess.DEVNULL)
    return sorted(trace.take_calls())


def run(binary: pathlib.Path, methods: dict[str, int]) -> dict[str, list[str]]:
    """Returns groups of methods by their titles, the most used group first."""
    with tempfile.TemporaryDirectory() as folder, data.Datacenter(TRACER) as datacenter:
        trace = Trace(pathlib.Path(folder), binary, methods)
        datacenter.start()
        datacenter.fill()
        return _trace_requests(datacenter, trace) | {"Commands": _trace_commands(datacenter, trace)}
