"""Three servers beside three of etcd, without TLS or ACLs. Callers rewrite or consistently read one key, directly on the leader."""
import argparse
import contextlib
import dataclasses
import json
import math
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator, Sequence

from .datacenter import VALUE
from .generators import Http, Measurement, Request, WrongResponse, check_size, find
from .pages import thousands
from .servers import OURS, Process, cluster, settle, total_cpu, until
from .workloads import has_value, put

SERVERS = 3
CALLERS = (1, 64)
CLIENT_PORT, PEER_PORT = 2379, 2380
READ_KEY, WRITTEN_KEY = "read", "written"


@dataclasses.dataclass(frozen=True)
class Operation:
    label: str
    request: Request
    # The method of etcd's KV service, and the fields of its request, which are numbered from 1.
    method: str
    fields: Sequence[bytes]
    # The size of the value that each response contains.
    returned_bytes: int = 0


# Our value changes with each write, because an unchanged one could bypass the Raft log. etcd stores a revision for every Put, and its
# Range is linearizable by default.
OPERATIONS = [
    Operation("consistent reads", Request(f"/v1/kv/{READ_KEY}?consistent", has_value(VALUE)), "Range", [READ_KEY.encode()], len(VALUE)),
    Operation("writes", put(f"/v1/kv/{WRITTEN_KEY}", "{n}" + VALUE[8:].decode()), "Put", [WRITTEN_KEY.encode(), VALUE]),
]


def encode_message(fields: Sequence[bytes]) -> bytes:
    """Returns an uncompressed gRPC message whose Protocol Buffers fields are all bytes, and shorter than 16 KiB."""
    def encode_length(length: int) -> bytes:
        return bytes([length] if length < 0x80 else [length & 0x7F | 0x80, length >> 7])

    message = b"".join(bytes([number << 3 | 2]) + encode_length(len(field)) + field for number, field in enumerate(fields, 1))
    return b"\0" + len(message).to_bytes(4, "big") + message


class OurCluster:
    """Has the attributes of a datacenter that `Http` uses."""
    token = session = ""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.agents = stack.enter_context(cluster(OURS, SERVERS, raft_multiplier=None))
        self.client = self.agents[0]
        self.client.call(f"/v1/kv/{READ_KEY}", VALUE)

    def measure(self, operation: Operation, callers: int, seconds: float) -> Measurement:
        workload = Http(operation.label, [operation.request], callers)
        measurement: Measurement = workload.measure(self, seconds, workload.verify(self))
        return measurement


class EtcdServer(Process):
    def __init__(self) -> None:
        super().__init__()
        self.url, self.peer_url = f"http://{self.host}:{CLIENT_PORT}", f"http://{self.host}:{PEER_PORT}"

    def join(self, program: str, servers: Sequence["EtcdServer"]) -> None:
        members = ",".join(f"{server.host}={server.peer_url}" for server in servers)
        self.start(program, f"--name={self.host}", f"--data-dir={self.folder}/data", f"--initial-cluster={members}",
                   f"--listen-client-urls={self.url}", f"--advertise-client-urls={self.url}", f"--listen-peer-urls={self.peer_url}",
                   f"--initial-advertise-peer-urls={self.peer_url}", "--logger=zap", "--log-level=error")

    def is_leader(self) -> bool:
        return b"\netcd_server_is_leader 1\n" in self.call("/metrics")

    def count_successes(self, method: str) -> float:
        pattern = rf'\ngrpc_server_handled_total{{grpc_code="OK",grpc_method="{method}",[^}}]*}} (\S+)'
        return float(find(pattern, self.call("/metrics").decode())[0])


class EtcdCluster:
    def __init__(self, stack: contextlib.ExitStack, program: str) -> None:
        self.agents = [EtcdServer() for _ in range(SERVERS)]
        for server in self.agents:
            server.join(program, self.agents)
            stack.enter_context(server)
        self._leader: EtcdServer = until("etcd's leader", lambda: next(filter(EtcdServer.is_leader, self.agents), None))
        self.version: str = json.loads(self._leader.call("/version"))["etcdserver"]
        self._send("Put", [READ_KEY.encode(), VALUE], "-n1")

    def measure(self, operation: Operation, callers: int, seconds: float) -> Measurement:
        """h2load counts a gRPC error as a success, because its HTTP status is 200. The leader's own counter must therefore agree."""
        successes, cpu = self._leader.count_successes(operation.method), total_cpu(self.agents)
        # The callers share one connection, as those of etcd's client do.
        output = self._send(operation.method, operation.fields, f"-D{math.ceil(seconds * 1000)}ms", f"-m{callers}")
        cpu = total_cpu(self.agents) - cpu
        count, failed = find(r"(\d+) succeeded, (\d+) failed", output)
        successes = self._leader.count_successes(operation.method) - successes
        if failed or not 0 < count <= successes:
            raise WrongResponse(f"etcd reports {successes:.0f} successful {operation.label}:\n{output}")
        check_size(find(r"\((\d+)\) data", output)[0] / count, operation.returned_bytes)
        if not self._leader.is_leader():
            raise WrongResponse("etcd's leader changed during the measurement")
        return Measurement(int(count), seconds, cpu, int(count) + callers)

    def _send(self, method: str, fields: Sequence[bytes], *flags: str) -> str:
        with tempfile.NamedTemporaryFile() as body:
            pathlib.Path(body.name).write_bytes(encode_message(fields))
            command = ["h2load", *flags, "-d", body.name, "-Hcontent-type: application/grpc", "-Hte: trailers",
                       f"{self._leader.url}/etcdserverpb.KV/{method}"]
            return subprocess.check_output(command, text=True)


def rate(measurement: Measurement) -> float:
    return measurement.requests / measurement.seconds


def take_turns(clusters: Sequence[OurCluster | EtcdCluster], operation: Operation, callers: int,
               options: argparse.Namespace) -> list[Measurement]:
    """Returns the round with the median ratio of the rates."""
    def measure(each: OurCluster | EtcdCluster) -> Measurement:
        measurement = each.measure(operation, callers, options.seconds)
        settle(each.agents, interval=0.1, timeout=3)
        return measurement

    rounds = [[measure(each) for each in clusters] for _ in range(options.rounds)]
    return sorted(rounds, key=lambda pair: rate(pair[0]) / rate(pair[1]))[(len(rounds) - 1) // 2]


def section(options: argparse.Namespace, _: Sequence[str]) -> Iterator[list[str]]:
    with contextlib.ExitStack() as stack:
        ours, etcd = OurCluster(stack), EtcdCluster(stack, options.etcd)
        yield ["Without TLS or ACLs", "a second: Consul.Fast", f"etcd {etcd.version}", "times etcd's", "CPU: Consul.Fast", "etcd"]
        for operation in OPERATIONS:
            for callers in CALLERS:
                pair = take_turns([ours, etcd], operation, callers, options)
                rates = [rate(each) for each in pair]
                yield [f"{operation.label}, {callers} {'caller' if callers == 1 else 'callers'}", *map(thousands, rates),
                       f"{rates[0] / rates[1]:.1f}", *(f"{thousands(each.cpu_seconds * 1e6 / each.requests)} µs" for each in pair)]
