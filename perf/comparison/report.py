"""Turns the results of the sweep into the tables of the performance page, the README's headline and the chart."""
import json, statistics
from . import chart
from .pages import replace_block, table, thousands
from .servers import ROOT
from .workloads import SETS

RESULTS = ROOT / "perf/results/sweep.json"
CHART = ROOT / "docs/images/performance.svg"
CHART_TEXT = "CPU time per request: how many times cheaper than Consul each workload is"
TITLES = {"production": "production", "http2": "HTTP/2 over TLS", "varied": "varied and changing"}
# The README's rows: the description and the production workload.
HEADLINE = [
    ("read a key", "key"),
    ("write a key", "put"),
    ("health of a service with 100 instances", "health-100"),
    ("DNS lookup of that service", "dns-100"),
]


def load():
    return json.loads(RESULTS.read_text())


def merge(results):
    """Returns the saved results updated with these, or None if there are none that were measured under the same conditions."""
    if RESULTS.exists() and (saved := load())["conditions"] == results["conditions"]:
        return saved | results | {"workloads": saved["workloads"] | results["workloads"]}
    return None


def describe_consul(conditions):
    return f"Consul {conditions['consul']}" + (f" built with Go {conditions['go']}" if "go" in conditions else "")


def describe_method(conditions):
    level = f"Consul.Fast ran at state level {conditions['level']}. " if "level" in conditions else ""
    if conditions["rounds"] == 1:
        return f"{level}Each workload ran once for {conditions['seconds']:g} s."
    return f"{level}Each figure is from the median of {conditions['rounds']} rounds of {conditions['seconds']:g} s."


def duration(measurement):
    microseconds = measurement["microseconds"]
    return f"{thousands(microseconds)} µs" if microseconds < 10_000 else f"{microseconds / 1000:.1f} ms"


def ratios(results, groups):
    return [result["ratio"] for workloads in groups for name in workloads if (result := results["workloads"].get(name))]


def set_rows(results, name):
    yield ["Workload", "Consul.Fast", "Consul", "times cheaper"]
    for workloads in SETS[name].values():
        for key, workload in workloads.items():
            if result := results["workloads"].get(key):
                yield [workload.description, duration(result["ours"]), duration(result["consul"]), f"{result['ratio']:.1f}"]
            elif key in results["workloads"]:
                yield [workload.description, "failed"]


def summary_rows(results):
    yield ["Set", "workloads", "times cheaper: median", "lowest", "highest"]
    for name, groups in SETS.items():
        if values := ratios(results, groups.values()):
            yield [TITLES[name], str(len(values)), *(f"{select(values):.1f}" for select in (statistics.median, min, max))]


def summary(results):
    conditions = results["conditions"]
    return [f"![{CHART_TEXT}](../images/{CHART.name})", "", *table(summary_rows(results)), "",
            f"Measured beside {describe_consul(conditions)} on {conditions['cores']} cores. {describe_method(conditions)}"]


def losses(results):
    """Yields the description and the result of each workload that costs more than in Consul."""
    for name, groups in SETS.items():
        for workloads in groups.values():
            for key, workload in workloads.items():
                if (result := results["workloads"].get(key)) and result["ratio"] < 1:
                    yield workload.description + ("" if name == "production" else f" ({TITLES[name]})"), result


def headline_rows(results):
    yield ["CPU time per request, at saturation", "Consul.Fast", describe_consul(results["conditions"]), "times cheaper"]
    selected = [(description, result) for description, name in HEADLINE if (result := results["workloads"].get(name))]
    for description, result in [*selected, *losses(results)]:
        yield [description, duration(result["ours"]), duration(result["consul"]), f"{result['ratio']:.1f}"]
    if values := ratios(results, SETS["production"].values()):
        yield [f"median of {len(values)} workloads", "", "", f"{statistics.median(values):.1f}"]


def blocks(results):
    """Returns the lines of each marked block that the results cover."""
    found = {name: list(table(rows)) for name in SETS if len(rows := list(set_rows(results, name))) > 1}
    if "megabytes" in results:
        rows = [[agent, *(f"{size} MB" for size in sizes)] for agent, sizes in results["megabytes"].items()]
        found["resident"] = list(table([["Resident memory after these workloads", "Consul.Fast", "Consul"], *rows]))
    if any(results["workloads"].values()):
        found["summary"] = summary(results)
    if len(rows := list(headline_rows(results))) > 1:
        found["headline"] = list(table(rows))
    return found


def publish(results):
    RESULTS.parent.mkdir(exist_ok=True)
    RESULTS.write_text(json.dumps(results, indent=1) + "\n")
    for name, lines in blocks(results).items():
        replace_block(name, lines)
    rows = {group: ratios(results, [workloads]) for groups in SETS.values() for group, workloads in groups.items()}
    if any(rows.values()):
        CHART.write_text(chart.draw(CHART_TEXT, {group: values for group, values in rows.items() if values}))
