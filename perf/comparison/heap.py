"""The bytes that the agents of a production datacenter allocate per request, with the client agent and the servers apart."""
import contextlib
import http.client
import re
import sys

from .datacenter import Datacenter
from .servers import Agent, settle

WATCHERS, CHANGES = 1000, 5
WATCHED_KEY = "/v1/kv/watched"


def read_allocated(datacenter: Datacenter, agent: Agent) -> float:
    """Returns `go_memstats_alloc_bytes_total`. Both products read it from their runtime during the request.

    Consul's Prometheus metrics would slow down its other requests, so its counter comes from the heap profile, as `TotalAlloc`.
    """
    if datacenter.has_metrics:
        return float(datacenter.allocated([agent]))
    page = agent.call("/debug/pprof/heap?debug=1", headers={"X-Consul-Token": datacenter.management_token})
    return float(re.findall(rb"^# TotalAlloc = (\d+)", page, re.M)[0])


def read_by_role(datacenter: Datacenter) -> dict[str, float]:
    roles = {"client": [datacenter.client], "servers": datacenter.servers}
    return {role: sum(read_allocated(datacenter, agent) for agent in agents) for role, agents in roles.items()}


class Meter:
    """Counts from its creation. Reading a counter allocates too, so the cost of one reading is subtracted."""

    def __init__(self, datacenter: Datacenter) -> None:
        self._datacenter = datacenter
        first, second = read_by_role(datacenter), read_by_role(datacenter)
        self._start = {role: second[role] + (second[role] - first[role]) for role in first}

    def divide(self, requests: float) -> dict[str, int]:
        """Returns the bytes per request, by role."""
        return {role: max(0, round((total - self._start[role]) / requests)) for role, total in read_by_role(self._datacenter).items()}


def wake_watchers(datacenter: Datacenter, watchers: list[http.client.HTTPConnection], value: bytes) -> None:
    headers = {"X-Consul-Token": datacenter.token}
    with datacenter.leader.open(WATCHED_KEY, headers=headers) as current:
        index = current.headers["X-Consul-Index"]
    for watcher in watchers:
        watcher.request("GET", f"{WATCHED_KEY}?index={index}", headers=headers)
    settle([datacenter.leader], interval=0.1, timeout=10)
    datacenter.write(WATCHED_KEY, value)
    for watcher in watchers:
        response = watcher.getresponse()
        body = response.read()
        if response.status != 200 or int(response.headers["X-Consul-Index"]) <= int(index):
            sys.exit(f"a watcher did not receive the change: {response.status} {body[:200]!r}")


def measure_watcher(datacenter: Datacenter) -> int:
    """Returns the bytes that the servers allocate for one blocking query on the leader, from its request to its response."""
    with contextlib.ExitStack() as stack:
        watchers = [stack.enter_context(contextlib.closing(http.client.HTTPConnection(datacenter.leader.host, 8500, timeout=60)))
                    for _ in range(WATCHERS)]
        datacenter.write(WATCHED_KEY, b"created")
        # The first change opens the connections, and fills caches and pools.
        wake_watchers(datacenter, watchers, b"first")
        meter = Meter(datacenter)
        for change in range(CHANGES):
            wake_watchers(datacenter, watchers, b"change %d" % change)
        return meter.divide(WATCHERS * CHANGES)["servers"]
