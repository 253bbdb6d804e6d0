"""Turns the results of the sweep into the tables of the performance page and the chart."""
import json, statistics
from . import chart
from .pages import replace_block, table, thousands
from .servers import ROOT
from .workloads import SETS

RESULTS = ROOT / "perf/results/sweep.json"
CHART = ROOT / "docs/images/performance.svg"
CHART_TEXT = "CPU time per request: how many times cheaper than Consul each workload is"
TITLES = {"production": "repeated requests", "varied": "varied and changing"}


def load():
    return json.loads(RESULTS.read_text())


def merge(results):
    """Returns the saved results updated with these, or None if there are none that were measured under the same conditions."""
    if RESULTS.exists() and (saved := load())["conditions"] == results["conditions"]:
        return saved | results | {"workloads": saved["workloads"] | results["workloads"]}
    return None


def describe_consul(conditions):
    return f"Consul {conditions['consul']}" + (f" built with Go {conditions['go']}" if "go" in conditions else "")


def describe_versions(conditions: dict[str, str]) -> str:
    beside = f", beside {describe_consul(conditions)}" if "consul" in conditions else ""
    return f"Measured with Consul.Fast {conditions['version']}{beside}."


def describe_method(conditions):
    setup = f"The agents ran on {conditions['cores']} cores, and Consul.Fast at state level {conditions['level']}."
    if conditions["rounds"] == 1:
        return f"{setup} Each workload ran once for {conditions['seconds']:g} s."
    return f"{setup} Each figure is from the median of {conditions['rounds']} rounds of {conditions['seconds']:g} s."


def duration(measurement):
    microseconds = measurement["microseconds"]
    return f"{thousands(microseconds)} µs" if microseconds < 10_000 else f"{microseconds / 1000:.1f} ms"


def size(count):
    if count < 10_000:
        return f"{thousands(count)} B"
    return f"{thousands(count / 1e3)} KB" if count < 10**7 else f"{thousands(count / 1e6)} MB"


def allocations(result):
    """Returns the bytes per request of both products, summed over all agents, or nothing if they were not measured."""
    return [sum(result[product]["bytes"].values()) for product in ("ours", "consul") if "bytes" in result[product]]


def ratios(results, groups):
    return [result["ratio"] for workloads in groups for name in workloads if (result := results["workloads"].get(name))]


def set_rows(results, name):
    """Only the production set has absolute costs, so that the cost of each request is published once."""
    has_costs = name == "production"
    yield ["Workload", "times cheaper", *(["CPU: Consul.Fast", "Consul", "allocated: Consul.Fast", "Consul"] if has_costs else [])]
    for workloads in SETS[name].values():
        for key, workload in workloads.items():
            if result := results["workloads"].get(key):
                costs = [duration(result["ours"]), duration(result["consul"]), *map(size, allocations(result))] if has_costs else []
                yield [workload.description, f"{result['ratio']:.1f}", *costs]
            elif key in results["workloads"]:
                yield [workload.description, "failed"]


def memory_rows(results):
    yield ["Memory after the repeated requests", "Consul.Fast", "Consul"]
    for kind, name in (("resident", "megabytes"), ("private", "private_megabytes")):
        for agent, sizes in results.get(name, {}).items():
            yield [f"{agent}: {kind}", *(f"{each} MB" for each in sizes)]


def summary_rows(results):
    yield ["Set", "workloads", "times cheaper: median", "lowest", "highest"]
    for name, groups in SETS.items():
        if values := ratios(results, groups.values()):
            yield [TITLES[name], str(len(values)), *(f"{select(values):.1f}" for select in (statistics.median, min, max))]


def summary(results):
    conditions = results["conditions"]
    return [f"![{CHART_TEXT}](../images/{CHART.name})", "", *table(summary_rows(results)), "",
            describe_versions(conditions), describe_method(conditions)]


def blocks(results):
    """Returns the lines of each marked block that the results cover."""
    tables = {name: set_rows(results, name) for name in SETS} | {"resident": memory_rows(results)}
    versions = describe_versions(results["conditions"])
    found = {name: [*table(rows), "", versions] for name, each in tables.items() if len(rows := list(each)) > 1}
    if any(results["workloads"].values()):
        found["summary"] = summary(results)
    return found


def publish(results):
    RESULTS.parent.mkdir(exist_ok=True)
    RESULTS.write_text(json.dumps(results, indent=1) + "\n")
    for name, lines in blocks(results).items():
        replace_block(name, lines)
    rows = {group: ratios(results, [workloads]) for groups in SETS.values() for group, workloads in groups.items()}
    if any(rows.values()):
        CHART.write_text(chart.draw(CHART_TEXT, {group: values for group, values in rows.items() if values}))
