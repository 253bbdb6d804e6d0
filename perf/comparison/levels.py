"""The cost of writes at the state levels that retain their results for retries, relative to level 0."""
import contextlib, statistics
from .datacenter import Datacenter
from .secured import METRICS
from .servers import settle
from .workloads import PRODUCTION

WRITES = [PRODUCTION["Writes and heartbeats"][name] for name in ("put", "put-https", "txn-10", "register")]
# None is the highest level.
LEVELS = [0, 2, None]


def measure(workload, datacenter, seconds):
    """Returns the CPU time in microseconds and the allocated kilobytes per write, summed over all agents."""
    smallest = workload.verify(datacenter)
    datacenter.prefer_follower()
    before = datacenter.allocated(datacenter.agents)
    result = workload.measure(datacenter, seconds, smallest)
    settle(datacenter.agents, interval=0.05, timeout=3)
    return 1e6 * result.cpu_seconds / result.requests, (datacenter.allocated(datacenter.agents) - before) / result.all_requests / 1000


def describe(rounds, index):
    """Returns the cell for one level. Its factors are the medians of the ratios within each round."""
    cells = []
    for figure, unit in enumerate(("µs", "KB")):
        value = statistics.median(results[index][figure] for results in rounds)
        factor = statistics.median(results[index][figure] / results[0][figure] for results in rounds)
        cells.append(f"{value:.1f} {unit}" + (f" ({factor:.2f} times)" if index else ""))
    return "; ".join(cells)


def section(options, programs):
    with contextlib.ExitStack() as stack:
        datacenters = [stack.enter_context(Datacenter(programs[0], level, **METRICS)) for level in LEVELS]
        for datacenter in datacenters:
            datacenter.start()
            datacenter.fill()
        yield ["CPU time; allocation per write", *(f"level {datacenter.level}" for datacenter in datacenters)]
        for workload in WRITES:
            rounds = [[measure(workload, datacenter, options.seconds) for datacenter in datacenters] for _ in range(options.rounds)]
            yield [workload.description, *(describe(rounds, index) for index in range(len(LEVELS)))]
