"""Runs the sets of workloads against two secured datacenters, one of Consul.Fast and one of Consul, which take turns."""
import concurrent.futures, contextlib, http.client, os, sys
from . import datacenter as data, heap, key_exchange
from .generators import Request, WrongResponse
from .secured import HTTPS_PORT, METRICS
from .servers import identify_consul, identify_ours, settle
from .workloads import SETS, WEB


def verify_changes_and_denials(datacenter):
    """Checks that a read through the client agent sees the preceding write, and that a denied key stays denied."""
    text = datacenter.change()

    def is_current(entries):
        return any(check["Output"] == text for entry in entries for check in entry["Checks"])

    Request(f"{WEB}?passing", is_current, team=0).verify(datacenter, datacenter.client)
    status, *_ = Request(f"/v1/kv/app/{data.hidden_from(0)}/1", None, team=0).send(datacenter, datacenter.client)
    if status != 403:
        raise WrongResponse(f"a read of a denied key returned status {status}")


def measure(workload, datacenter, seconds, smallest, varied):
    datacenter.prefer_follower()
    with datacenter.changing() if varied else contextlib.nullcontext():
        result = workload.measure(datacenter, seconds, smallest)
    # Abandoned requests must not slow down the next measurement.
    settle(datacenter.agents, interval=0.05, timeout=3)
    if varied:
        verify_changes_and_denials(datacenter)
    return result


def describe(result):
    return {"microseconds": round(result.cpu_seconds * 1e6 / result.requests, 1), "per_second": round(result.requests / result.seconds)}


def compare(workload, datacenters, options, set_name):
    """Returns the round with the median ratio, because only measurements taken within seconds of each other are comparable.

    The production set also has the allocated bytes per request. They exclude the first of several rounds, which fills caches and pools.
    """
    sizes = [workload.verify(datacenter) for datacenter in datacenters]
    first_metered = min(1, options.rounds - 1)
    meters, measurements, rounds = [], [], []
    for number in range(options.rounds):
        if set_name == "production" and number == first_metered:
            meters = [heap.Meter(datacenter) for datacenter in datacenters]
        measurements.append([measure(workload, datacenter, options.seconds, size, varied=set_name == "varied")
                             for datacenter, size in zip(datacenters, sizes)])
        ours, consul = map(describe, measurements[-1])
        rounds.append({"ours": ours, "consul": consul, "ratio": round(consul["microseconds"] / ours["microseconds"], 2)})
    median = sorted(rounds, key=lambda result: result["ratio"])[(len(rounds) - 1) // 2]
    for product, meter, own in zip(("ours", "consul"), meters, zip(*measurements[first_metered:])):
        median[product]["bytes"] = meter.divide(sum(each.all_requests for each in own))
    return median


def run_set(name, datacenters, options):
    results = {}
    for workloads in SETS[name].values():
        for key, workload in workloads.items():
            if options.workloads and key not in options.workloads:
                continue
            try:
                result = results[key] = compare(workload, datacenters, options, name)
                progress = f"{result['ours']['microseconds']:10.1f} µs {result['consul']['microseconds']:10.1f} µs {result['ratio']:7.1f}"
            except (WrongResponse, OSError, http.client.HTTPException) as error:
                results[key], progress = None, f"FAILED: {error}"
            print(f"{key:20} {progress}", file=sys.stderr, flush=True)
    return results


def resolve_tokens(datacenter):
    """Uses every token once, so that the first varied workload does not pay for all of them."""
    for team in range(data.TEAMS):
        Request("/v1/kv/app/1/1", bool, team=team).verify(datacenter, datacenter.client)


def describe_conditions(options, level):
    return identify_ours() | identify_consul(options.consul) | {
        "level": level, "cores": len(os.sched_getaffinity(0)), "group": key_exchange.GROUP,
        "seconds": options.seconds, "rounds": options.rounds}


def read_memory(datacenters, kind):
    return {"leader": [round(each.leader.megabytes(kind)) for each in datacenters],
            "client agent": [round(each.client.megabytes(kind)) for each in datacenters]}


def run(names, options, programs):
    """Returns the conditions, each workload's result (None if it failed), and after the whole production set, the memory."""
    with contextlib.ExitStack() as stack:
        ours, consul = programs
        datacenters = [stack.enter_context(data.Datacenter(ours, options.level, **METRICS)),
                       stack.enter_context(data.Datacenter(consul, options.level))]
        for datacenter in datacenters:
            datacenter.start()
            key_exchange.verify(datacenter.leader.host, HTTPS_PORT)
        results = {"conditions": describe_conditions(options, datacenters[0].level), "workloads": {}}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(data.Datacenter.fill, datacenters))
        for datacenter in datacenters:
            # The first reading allocates more than the later ones, whose cost a meter subtracts.
            heap.read_by_role(datacenter)
        settle([agent for datacenter in datacenters for agent in datacenter.agents], interval=1, timeout=5)

        for name in filter(names.__contains__, SETS):
            if name == "varied":
                for datacenter in datacenters:
                    resolve_tokens(datacenter)
            results["workloads"] |= run_set(name, datacenters, options)
            if name == "production" and not options.workloads:
                results["megabytes"] = read_memory(datacenters, "VmRSS")
                results["private_megabytes"] = read_memory(datacenters, "RssAnon")
    return results
