"""The bytes that the agents of a production datacenter allocate per request, separately for the client agent and the servers."""
import re

from .datacenter import Datacenter
from .servers import Agent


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
