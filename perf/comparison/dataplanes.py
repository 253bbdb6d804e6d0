"""Simulated dataplanes on three servers. Each has its own service, token, certificate and TLS connection, and the upstreams of xds.py."""
import itertools, pathlib, statistics, time
from .fleet import LoadProcess, connections_allowed, describe_delays
from .pages import columns, thousands
from .secured import HTTPS_PORT, SecuredCluster, concurrently
from .servers import cores_used, settle, total_cpu, until
from .write_probe import WriteProbe
from .xds import CHANGES, GRPC_PORT, INSTANCES, instance, upstream_services

# As in SimulatedDataplane.cs.
PODS_PER_NODE, AUTH_METHOD = 100, "pods"


def pod(number):
    """Returns the registrations of a service and its sidecar, as consul-k8s writes them."""
    upstreams = [{"DestinationName": f"upstream-{service}", "LocalBindPort": 9000 + index}
                 for index, service in enumerate(upstream_services(number))]
    name, address = f"app-{number}", f"10.2.{number // 250}.{1 + number % 250}"
    proxy = {"DestinationServiceName": name, "DestinationServiceID": name, "LocalServicePort": 8080, "Upstreams": upstreams}
    services = [{"ID": name, "Service": name, "Port": 8080},
                {"Kind": "connect-proxy", "ID": f"proxy-{number}", "Service": f"{name}-sidecar-proxy", "Port": 20000, "Proxy": proxy}]
    return [{"Node": f"worker-{number // PODS_PER_NODE}", "Address": "10.0.0.1", "SkipNodeUpdate": True,
             "Service": service | {"Address": address},
             "Check": {"CheckID": service["ID"], "Name": "ready", "Status": "passing", "ServiceID": service["ID"]}} for service in services]


class MeshCluster(SecuredCluster):
    def __init__(self, program, options):
        super().__init__(program, options.level, options.mesh_raft_multiplier, ports={"https": HTTPS_PORT, "grpc_tls": GRPC_PORT},
                         connect={"enabled": True, "ca_config": {"csr_max_per_second": options.csr_rate}})
        self._version = 0

    def register(self, count):
        """Registers the pods and the instances of their upstreams, and returns the number of registrations."""
        until("an intention", lambda: self.write(
            "/v1/config", {"Kind": "service-intentions", "Name": "*", "Sources": [{"Name": "*", "Action": "allow"}]}))
        services = {service for number in range(count) for service in upstream_services(number)}
        bodies = [instance(service, number, f"10.1.{service}.{number}") for service in services for number in range(INSTANCES)]
        bodies += [body for number in range(count) for body in pod(number)]
        concurrently(lambda body: until("a registration", lambda: self.write("/v1/catalog/register", body)), bodies)
        return len(bodies)

    def start_dataplanes(self, count):
        """Waits until all have logged in. The key of the client certificate signs their JWTs."""
        certificate, key = self.key_pair("client")
        config = {"JWTValidationPubKeys": [pathlib.Path(certificate).read_text()], "JWTSupportedAlgs": ["ES256"],
                  "ClaimMappings": {"sub": "service"}}
        rule = {"AuthMethod": AUTH_METHOD, "BindType": "service", "BindName": "${value.service}"}
        until("an auth method", lambda: self.write("/v1/acl/auth-method", {"Name": AUTH_METHOD, "Type": "jwt", "Config": config}))
        until("a binding rule", lambda: self.write("/v1/acl/binding-rule", rule))
        self.dataplanes = self.enter_context(LoadProcess(
            "-work=dataplanes", f"-servers={','.join(server.host for server in self.servers)}", f"-connections={count}",
            f"-ca-file={self.ca_file}", f"-key-file={key}"))
        self.dataplanes.read()

    def issue_certificates(self, seconds):
        """Lets a follower request one certificate after another, as fast as the CA's limit allows."""
        follower, end = self.current_follower(), time.monotonic() + seconds
        for number in itertools.count():
            until("a certificate", lambda: self.read(f"/v1/agent/connect/ca/leaf/spare-{number}", follower))
            if time.monotonic() >= end:
                return

    def current_follower(self):
        self.leader = self.current_leader()
        return next(server for server in self.servers if server is not self.leader)

    def change(self):
        """Moves an instance of the common upstream, and returns the seconds until the last proxy has its new address."""
        self._version += 1
        address = f"10.200.{self._version}.1"
        self.dataplanes.expect_change(address)
        begin = time.monotonic()
        until("a change", lambda: self.write("/v1/catalog/register", instance(0, 0, address)))
        delay = float(self.dataplanes.read()) - begin
        settle(self.servers, interval=0.25, timeout=10)
        return delay

    def kill_follower(self):
        follower = self.current_follower()
        follower.kill()
        self.servers = [server for server in self.servers if server is not follower]

    def idle_cpu(self, seconds):
        settle(self.servers, interval=0.25, timeout=30)
        return f"{100 * cores_used(self.servers, seconds) / len(self.servers):.1f} %"

    def mean_megabytes(self):
        return statistics.mean(server.megabytes("RssAnon") for server in self.servers)

    def time_writes(self, meanwhile):
        with WriteProbe(self.current_leader(), self.management_token) as probe:
            meanwhile()
            delays = probe.stop()
        return {"p99": f"{1000 * delays.p99_seconds:.1f} ms", "slowest": f"{1000 * delays.longest_seconds:.1f} ms",
                "failed": str(delays.failures)}


def measure_start(options, cluster, count):
    yield "writes without dataplanes", cluster.time_writes(lambda: time.sleep(options.idle))
    yield "writes while the CA signs at its limit", cluster.time_writes(lambda: cluster.issue_certificates(options.idle))
    idle_before, megabytes_before = cluster.idle_cpu(options.idle), cluster.mean_megabytes()
    begin = time.monotonic()
    cluster.start_dataplanes(count)
    yield "all have logged in and have their bootstrap parameters", f"{time.monotonic() - begin:.1f} s"

    begin = time.monotonic()
    yield "writes while all proxies start", cluster.time_writes(cluster.dataplanes.start_proxies)
    yield "all proxies are configured", f"{time.monotonic() - begin:.1f} s"
    yield "a server's idle CPU, of one core", {"before": idle_before, "with the streams": cluster.idle_cpu(options.idle)}
    megabytes = cluster.mean_megabytes()
    yield "a server's anonymous memory", {"before": f"{thousands(megabytes_before)} MB", "with the streams": f"{thousands(megabytes)} MB"}
    kilobytes = 1000 * (megabytes - megabytes_before) * len(cluster.servers) / count
    yield "the difference per stream, with its connection and token", f"{thousands(kilobytes)} KB"


def measure(options, program, count):
    with MeshCluster(program, options) as cluster:
        cluster.start()
        cluster.register(count)
        first_term = cluster.term()
        yield from measure_start(options, cluster, count)

        # The first change only warms up the load generator.
        cluster.change()
        processes = cluster.servers, [cluster.dataplanes]
        cpu_before = [total_cpu(group) for group in processes]
        delays = [cluster.change() for _ in range(CHANGES)]
        cpu = [(total_cpu(group) - before) / CHANGES for group, before in zip(processes, cpu_before)]
        yield "an endpoint change has reached all", describe_delays(delays)
        yield "CPU time per change", {"servers": f"{cpu[0]:.2f} s", "load generator": f"{cpu[1]:.2f} s"}

        cluster.kill_follower()
        yield "a follower is killed: the next change has reached all", f"{cluster.change():.1f} s"
        yield "elections", str(cluster.term() - first_term)
        cluster.dataplanes.stop()
        yield "server switches, including failed attempts", thousands(int(cluster.dataplanes.read()))
        yield "a remaining server's idle CPU after all have logged out", cluster.idle_cpu(options.idle)


def section(options, programs):
    count = min(options.dataplanes, connections_allowed())
    limit = f"{options.csr_rate} certificates per second" if options.csr_rate else "no limit on certificates"
    title = f"{thousands(count)} dataplanes, {limit}, `raft_multiplier = {options.mesh_raft_multiplier}`"
    return columns(title, programs[:1], lambda program: measure(options, program, count))


def measure_without_streams(options, program):
    with MeshCluster(program, options) as cluster:
        cluster.start()
        before = total_cpu(cluster.servers)
        registrations = cluster.register(options.dataplanes)
        microseconds = 1e6 * (total_cpu(cluster.servers) - before) / registrations
        return [f"{thousands(microseconds)} µs", cluster.idle_cpu(options.idle), f"{thousands(cluster.mean_megabytes())} MB"]


def without_streams(options, programs):
    """The same cluster and catalog without any dataplane, beside an earlier build."""
    builds = {"Consul.Fast": programs[0]} | ({"earlier build": options.baseline} if options.baseline else {})
    yield [f"{thousands(options.dataplanes)} pods in the catalog, and no stream", *builds]
    labels = ["the servers' CPU time per registration", "a server's idle CPU, of one core", "a server's anonymous memory"]
    yield from map(list, zip(labels, *[measure_without_streams(options, program) for program in builds.values()]))
