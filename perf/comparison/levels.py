"""The cost of writes at the state levels that retain their results for retries, relative to level 0."""
import contextlib, statistics
from .datacenter import Datacenter
from .secured import METRICS
from .servers import settle
from .workloads import PRODUCTION

WRITES = [PRODUCTION["Writes and heartbeats"][name] for name in ("put", "put-https", "txn-10", "register")]
# None is the highest level.
LEVELS = [0, 2, None]
FIGURES = [("CPU time", "µs"), ("allocation", "KB")]


def measure(workload, datacenter, seconds):
    """Returns the CPU time in microseconds and the allocated kilobytes per write, summed over all agents."""
    smallest = workload.verify(datacenter)
    datacenter.prefer_follower()
    before = datacenter.allocated(datacenter.agents)
    result = workload.measure(datacenter, seconds, smallest)
    settle(datacenter.agents, interval=0.05, timeout=3)
    return 1e6 * result.cpu_seconds / result.requests, (datacenter.allocated(datacenter.agents) - before) / result.all_requests / 1000


def describe(rounds, figure, unit):
    """Returns the figure at level 0, and for each other level the median of its ratios within each round."""
    factors = [statistics.median(results[index][figure] / results[0][figure] for results in rounds) for index in range(1, len(LEVELS))]
    return [f"{statistics.median(results[0][figure] for results in rounds):.1f} {unit}", *(f"{factor:.2f} times" for factor in factors)]


def section(options, programs):
    with contextlib.ExitStack() as stack:
        datacenters = [stack.enter_context(Datacenter(programs[0], level, **METRICS)) for level in LEVELS]
        for datacenter in datacenters:
            datacenter.start()
            datacenter.fill()
        yield ["per write", *(f"level {datacenter.level}" for datacenter in datacenters)]
        for workload in WRITES:
            rounds = [[measure(workload, datacenter, options.seconds) for datacenter in datacenters] for _ in range(options.rounds)]
            for figure, (name, unit) in enumerate(FIGURES):
                yield [f"{workload.description}: {name}", *describe(rounds, figure, unit)]
