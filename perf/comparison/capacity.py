"""What three servers hold: the rates that `consul-fast bench` sustains through a client agent, and thousands of connected clients."""
import argparse
import contextlib
import sys
from collections.abc import Iterator, Sequence

from . import longest_pause
from .bench import attempt, latency
from .datacenter import Datacenter
from .pages import thousands
from .servers import settle

WORKLOADS = {"key reads": "get", "key writes": "put", "DNS lookups": "dns"}
CONNECTIONS = 64
SATURATION_SECONDS = 3
# The rates to try, as shares of the rate at saturation.
SHARES = (0.9, 0.75, 0.6, 0.45, 0.3, 0.15)


def round_down(rate: float) -> int:
    """Keeps two significant digits."""
    unit: int = 10 ** max(0, len(str(int(rate))) - 2)
    return max(1, int(rate) // unit * unit)


def find_rate(datacenter: Datacenter, work: str, options: argparse.Namespace) -> str:
    """Describes the highest rate that held on a fixed schedule, where a delayed request counts from its scheduled time."""
    flags = [f"-work={work}", f"-connections={CONNECTIONS}", f"-token={datacenter.token}"]
    datacenter.prefer_follower()
    saturated = attempt(datacenter.client, min(SATURATION_SECONDS, options.hold), *flags)["RequestsPerSecond"]
    for share in SHARES:
        settle(datacenter.agents, interval=0.2, timeout=5)
        rate = round_down(share * saturated)
        report = attempt(datacenter.client, options.hold, *flags, f"-rate={rate}", f"-max-p99={options.max_p99}ms")
        problem = report.get("Problem") or ("there was an election" if report.get("Elections") else None)
        print(f"{work}: {rate} of {saturated:.0f} a second: {problem or 'held'}", file=sys.stderr, flush=True)
        if not problem:
            return f"{thousands(rate)}, p99 {latency(report, 'P99')}"
    return "no rate held"


def rate_rows(options: argparse.Namespace, programs: Sequence[str]) -> Iterator[list[str]]:
    with contextlib.ExitStack() as stack:
        datacenters = [stack.enter_context(Datacenter(program, options.level)) for program in programs]
        for datacenter in datacenters:
            datacenter.start()
            datacenter.fill()
        settle([agent for datacenter in datacenters for agent in datacenter.agents], interval=1, timeout=5)
        for label, work in WORKLOADS.items():
            yield [f"{label} a second", *(find_rate(datacenter, work, options) for datacenter in datacenters)]


def describe_clients(run: longest_pause.ClientsRun) -> str:
    outcome = f"not held (lost sessions: {thousands(run.losses)}, elections: {run.elections})" if run.losses or run.elections else "held"
    return f"{outcome}, with {thousands(run.leader.peak_megabytes)} MB on the leader"


def section(options: argparse.Namespace, programs: Sequence[str]) -> Iterator[list[str]]:
    yield ["Three servers with TLS and ACLs", *["Consul.Fast", "Consul"][:len(programs)]]
    yield from rate_rows(options, programs)
    yield [f"{thousands(longest_pause.count_clients(options))} connected clients for {options.minutes:g} min",
           *(describe_clients(longest_pause.hold_clients(options, program)) for program in programs)]
