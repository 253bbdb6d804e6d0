"""Simulated Envoy sidecars on one client agent, each with its own service, certificate and delta xDS connection.

Every proxy has the upstream whose endpoint changes, and nine of 99 other upstreams. Each upstream has ten instances. ACLs and TLS are off.
"""
import json, statistics, time
from .fleet import LoadProcess, describe_delays
from .pages import columns, thousands
from .servers import Agent, cluster, settle, until

SERVICES, UPSTREAMS, INSTANCES, CHANGES = 100, 10, 10, 5
GRPC_PORT = 8502


def instance(service, number, address):
    """Returns the registration of one instance of an upstream."""
    proxy = {"Kind": "connect-proxy", "ID": f"upstream-{service}-proxy", "Service": f"upstream-{service}-proxy", "Address": address,
             "Port": 21000, "Proxy": {"DestinationServiceName": f"upstream-{service}"}}
    return {"Node": f"node-{service}-{number}", "Address": "10.0.0.1", "Service": proxy,
            "Check": {"Name": "alive", "Status": "passing", "ServiceID": proxy["ID"]}}


def upstream_services(number):
    return [0] + [1 + (number + index) % (SERVICES - 1) for index in range(UPSTREAMS - 1)]


def sidecar(number):
    upstreams = [{"destination_name": f"upstream-{service}", "local_bind_port": 9000 + index}
                 for index, service in enumerate(upstream_services(number))]
    return {"kind": "connect-proxy", "name": f"proxy-{number}", "port": 20000 + number,
            "proxy": {"destination_service_name": f"app-{number}", "local_service_port": 8080, "upstreams": upstreams}}


def time_change(server, agent, proxies, version):
    """Moves one instance. Returns the seconds until the last proxy has its new address, and the agent's CPU time until it is idle."""
    address = f"10.200.{version}.1"
    proxies.expect_change(address)
    begin, cpu = time.monotonic(), agent.cpu()
    server.call("/v1/catalog/register", instance(0, 0, address))
    delay = float(proxies.read()) - begin
    settle([agent], interval=0.25, timeout=5)
    return delay, agent.cpu() - cpu


def measure(program, count):
    with cluster(program, 1, connect={"enabled": True, "ca_config": {"csr_max_per_second": 0}}) as (server,):
        for service in range(SERVICES):
            for number in range(INSTANCES):
                server.call("/v1/catalog/register", instance(service, number, f"10.1.{service}.{number}"))
        settings = {"connect": {"enabled": True}, "ports": {"grpc": GRPC_PORT}, "services": [sidecar(number) for number in range(count)]}
        with Agent(program, f"-retry-join={server.host}", "-retry-interval=1s", **settings) as agent:
            until("the agent", lambda: json.loads(agent.call("/v1/status/leader")))
            with LoadProcess("-work=proxies", f"-address={agent.host}:{GRPC_PORT}", f"-connections={count}") as proxies:
                proxies.read()
                startup = time.monotonic() - agent.begin
                until("the catalog sync", lambda: len(json.loads(server.call("/v1/catalog/services"))) > SERVICES + count, pause=1)
                settle([agent, server], interval=1, timeout=20)
                # The first change only warms up the load generator.
                delays, cpu = zip(*[time_change(server, agent, proxies, version) for version in range(CHANGES + 1)][1:])
                yield "an endpoint change has reached all", describe_delays(delays)
                yield "the client agent's CPU time per change", f"{thousands(1000 * statistics.mean(cpu))} ms"
                yield "its peak memory", f"{thousands(agent.megabytes('VmHWM'))} MB"
                yield "from its start until all proxies are configured", f"{startup:.1f} s"


def section(options, programs):
    title = f"{thousands(options.proxies)} proxies with ten upstreams each"
    return columns(title, programs, lambda program: measure(program, options.proxies))
