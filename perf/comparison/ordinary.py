"""The production datacenter far below saturation, where requests arrive alone and share no batch, system call or thread wake-up."""
import argparse
import contextlib
import dataclasses
import sys
import time
from collections.abc import Callable, Iterator, Sequence

from . import datacenter as data
from .paced import Flow, Outcome, Sender
from .pages import thousands
from .servers import Agent, settle, total_cpu

NAMES = ["Consul.Fast", "Consul"]
LONE_PER_SECOND = 100
# The mix runs at its own rates, and at four times those rates.
FACTORS = (1, 4)
WARM_UP_SECONDS = 1.0


def _read_key(number: int) -> tuple[str, str, object]:
    return "GET", f"/v1/kv/app/{number % data.PREFIXES}/{number % data.KEYS_PER_PREFIX}", b""


def _write_key(number: int) -> tuple[str, str, object]:
    return "PUT", f"/v1/kv/written/{number % 100}", str(time.time_ns()).encode().ljust(len(data.VALUE))


def _look_up_health(number: int) -> tuple[str, str, object]:
    return "GET", f"/v1/health/service/svc{number % data.SERVICES}?passing", b""


def _register(number: int) -> tuple[str, str, object]:
    return "PUT", "/v1/agent/service/register", {"Name": "job", "ID": f"job-{number % 20}", "Meta": {"run": str(time.time_ns())}}


READS, WRITES = Flow(200, _read_key, b'"Value"'), Flow(30, _write_key, b"true")
MIX = [READS, WRITES, Flow(50, _look_up_health, b'"Checks"'), Flow(10, _register, b"")]


@dataclasses.dataclass(frozen=True)
class Usage:
    """What all agents used per second, and the outcome of the requests."""
    cores: float
    outcome: Outcome


class Product:
    """One product's datacenter, and the connections to its client agent."""

    def __init__(self, stack: contextlib.ExitStack, program: str, level: int | None) -> None:
        datacenter = stack.enter_context(data.Datacenter(program, level))
        datacenter.start()
        datacenter.fill()
        datacenter.prefer_follower()
        self.agents: list[Agent] = datacenter.agents
        self._sender = stack.enter_context(contextlib.closing(Sender(datacenter.client.host, datacenter.token)))

    def measure(self, flows: Sequence[Flow], seconds: float) -> Usage:
        settle(self.agents, 0.2, 10)
        self._sender.run(flows, WARM_UP_SECONDS)
        begin, cpu = time.monotonic(), total_cpu(self.agents)
        outcome = self._sender.run(flows, seconds)
        time.sleep(max(0.0, begin + seconds - time.monotonic()))
        elapsed = time.monotonic() - begin
        return Usage((total_cpu(self.agents) - cpu) / elapsed, outcome)


def _take_turns(products: Sequence[Product], flows: Sequence[Flow], options: argparse.Namespace) -> list[Usage]:
    """Returns each product's round with the median CPU time."""
    rounds = [[product.measure(flows, options.seconds) for product in products] for _ in range(options.rounds)]
    return [sorted(usages, key=lambda usage: usage.cores)[len(usages) // 2] for usages in zip(*rounds, strict=True)]


def _compare(label: str, values: Sequence[float], show: Callable[[float], str]) -> list[str]:
    return [label, *map(show, values), *(f"{consul / values[0]:.1f}" for consul in values[1:])]


def _show_latency(seconds: float | None) -> str:
    return "saturated" if seconds is None else f"{thousands(seconds * 1e3)} ms" if seconds > 0.1 else f"{seconds * 1e3:.1f} ms"


def _mixed_rows(products: Sequence[Product], options: argparse.Namespace) -> Iterator[list[str]]:
    for factor in FACTORS:
        flows = [dataclasses.replace(flow, per_second=flow.per_second * factor) for flow in MIX]
        usages = _take_turns(products, flows, options)
        rate = thousands(sum(flow.per_second for flow in flows))
        yield _compare(f"{rate} mixed requests a second: cores", [usage.cores for usage in usages], "{:.2f}".format)
        if not all(usage.outcome.is_complete for usage in usages):
            yield ["the rate was missed: requests served", *(f"{len(u.outcome.latencies)} of {u.outcome.scheduled}" for u in usages)]
        for name, percent in (("median", 50), ("p99", 99)):
            yield [f"their latency: {name}", *(_show_latency(usage.outcome.percentile(percent)) for usage in usages)]
    memory = [sum(agent.megabytes() for agent in product.agents) for product in products]
    yield _compare("resident memory afterwards", memory, "{:.0f} MB".format)


def _lone_rows(products: Sequence[Product], options: argparse.Namespace) -> Iterator[list[str]]:
    idle = _take_turns(products, [], options)
    yield _compare("no requests: share of a core", [usage.cores for usage in idle], "{:.1%}".format)
    for label, flow in (("read", READS), ("write", WRITES)):
        usages = _take_turns(products, [dataclasses.replace(flow, per_second=LONE_PER_SECOND)], options)
        if not all(usage.outcome.is_complete for usage in usages):
            sys.exit(f"not every isolated key {label} got a response, so its cost is unknown")
        cpu = [(usage.cores - base.cores) / LONE_PER_SECOND for usage, base in zip(usages, idle, strict=True)]
        yield _compare(f"an isolated key {label}: CPU", cpu, lambda seconds: f"{thousands(seconds * 1e6)} µs")


def section(options: argparse.Namespace, programs: Sequence[str]) -> Iterator[list[str]]:
    with contextlib.ExitStack() as stack:
        products = [Product(stack, program, options.level) for program in programs]
        yield ["A client agent and three servers", *NAMES[:len(programs)], *["times cheaper"] * (len(programs) - 1)]
        yield from _mixed_rows(products, options)
        yield from _lone_rows(products, options)
