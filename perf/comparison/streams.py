"""The cost of delivering one changed key of a large prefix to many watchers, and the memory of an idle stream.

Each watcher has its own connection to a single server, and starts at the current index. A change is written only after all watchers have
received the previous one, so no server can combine changes.
"""
import base64, contextlib, json, os, re, select, shutil, socket, struct, sys, time
from .pages import thousands
from .servers import Etcd, cluster, settle, until

PREFIX = "app/"
KEYS = 10_000
VALUE_BYTES = 96
CHANGES = 50
# Consul holds an encoded copy of the prefix for each watcher, and takes seconds for each change.
CONSUL_WATCHERS, CONSUL_CHANGES = 100, 3
TXN_OPERATIONS = 64


class Watcher(contextlib.AbstractContextManager):
    """One connection. `is_open` and `has_change` inspect the bytes that have arrived since the last `rearm`."""

    def __init__(self, server, request):
        self.socket = socket.create_connection((server.host, 8500))
        self.socket.sendall(request)
        self.received = bytearray()

    def is_open(self):
        return True

    def rearm(self):
        self.received.clear()

    def __exit__(self, *_):
        self.socket.close()


def get(target, *headers):
    return "\r\n".join([f"GET {target} HTTP/1.1", "Host: bench", *headers, "", ""]).encode()


class EventStream(Watcher):
    def __init__(self, server, index, target=f"{PREFIX}?recurse"):
        super().__init__(server, get(f"/v1/stream/kv/{target}&index={index}"))

    def is_open(self):
        return b": keep-alive" in self.received

    def has_change(self, value):
        return base64.b64encode(value) in self.received


class BlockingQuery(Watcher):
    """Accepts gzip, as Consul's watches and Go clients do."""

    def __init__(self, server, index, target):
        self.target = target
        super().__init__(server, self.request(index))

    def request(self, index):
        return get(f"{self.target}&index={index}", "Accept-Encoding: gzip")

    def has_change(self, _):
        head, separator, _ = self.received[:2048].partition(b"\r\n\r\n")
        if separator and not head.startswith(b"HTTP/1.1 200"):
            sys.exit(f"{self.target} failed: {self.received.decode()}")
        if length := separator and re.search(rb"Content-Length: (\d+)", head):
            return len(self.received) == len(head) + len(separator) + int(length[1])
        return self.received.endswith(b"\r\n0\r\n\r\n")

    def rearm(self):
        if self.received:
            self.socket.sendall(self.request(int(re.search(rb"X-Consul-Index: (\d+)", self.received)[1])))
        super().rearm()


class EtcdWatch(Watcher):
    """A gRPC call of `Watch`, with just enough HTTP/2: the windows are opened once, and frames are not parsed."""

    def __init__(self, server):
        def frame(kind, flags, stream, payload):
            return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload

        def field(number, value):
            return bytes([number << 3 | 2, len(value)]) + value

        headers = {":method": "POST", ":scheme": "http", ":path": "/etcdserverpb.Watch/Watch", ":authority": "bench",
                   "content-type": "application/grpc", "te": "trailers"}
        block = b"".join(bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode() for name, value in headers.items())
        # A WatchRequest with a create_request, whose range ends at the first key after the prefix.
        message = field(1, field(1, PREFIX.encode()) + field(2, PREFIX[:-1].encode() + b"0"))
        data, header, settings, window_update = 0, 1, 4, 8
        super().__init__(server, b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(settings, 0, 0, struct.pack(">HI", 4, 2**30))
                         + frame(window_update, 0, 0, struct.pack(">I", 2**30)) + frame(settings, 1, 0, b"") + frame(header, 4, 1, block)
                         + frame(data, 0, 1, struct.pack(">BI", 0, len(message)) + message))

    def is_open(self):
        # The `created` flag of the first WatchResponse.
        return b"\x18\x01" in self.received

    def has_change(self, value):
        return value in self.received


def receive(watchers, is_done):
    """Reads until the condition holds for every watcher, and returns the number of bytes received."""
    waiting = {watcher.socket.fileno(): watcher for watcher in watchers if not is_done(watcher)}
    total = 0
    with select.epoll() as poll:
        for descriptor in waiting:
            poll.register(descriptor, select.EPOLLIN)
        while waiting:
            for descriptor, _ in poll.poll(60) or sys.exit(f"{len(waiting)} watchers received nothing for a minute"):
                watcher = waiting[descriptor]
                chunk = watcher.socket.recv(1 << 16) or sys.exit(f"a watcher was disconnected after: {bytes(watcher.received[:500])}")
                watcher.received += chunk
                total += len(chunk)
                if is_done(watcher):
                    poll.unregister(descriptor)
                    del waiting[descriptor]
    return total


@contextlib.contextmanager
def watching(count, create):
    """Opens watchers in groups, so that the server's accept queue does not overflow."""
    with contextlib.ExitStack() as stack:
        watchers = []
        for first in range(0, count, 100):
            group = [stack.enter_context(create(number)) for number in range(first, min(first + 100, count))]
            receive(group, lambda watcher: watcher.is_open())
            watchers += group
        for watcher in watchers:
            watcher.received.clear()
        yield watchers


def measure(name, server, count, changes, create, put):
    """Returns a table row. The CPU time includes the write, and the next request of each blocking query."""
    def change():
        value = os.urandom(VALUE_BYTES)
        put(f"{PREFIX}0", value)
        size = receive(watchers, lambda watcher: watcher.has_change(value))
        for watcher in watchers:
            watcher.rearm()
        settle([server], 0.02, 30)
        return size

    with watching(count, lambda _: create()) as watchers:
        settle([server], 0.2, 30)
        change()
        before = server.cpu()
        size = sum(change() for _ in range(changes))
        events = count * changes
        return [name, thousands(count), f"{(server.cpu() - before) * 1e6 / events:,.1f} µs", thousands(size / events)]


def encode(data):
    return base64.b64encode(data).decode()


def key_groups():
    for first in range(0, KEYS, TXN_OPERATIONS):
        yield [(f"{PREFIX}{number}", os.urandom(VALUE_BYTES)) for number in range(first, min(first + TXN_OPERATIONS, KEYS))]


def current_index(server):
    with server.open(f"/v1/kv/{PREFIX}?keys") as response:
        return response.headers["X-Consul-Index"]


@contextlib.contextmanager
def filled(program):
    """Yields a server that holds the prefix, and a function that writes a key."""
    with cluster(program, 1) as (server,):
        for group in key_groups():
            operations = [{"KV": {"Verb": "set", "Key": key, "Value": encode(value)}} for key, value in group]
            server.call("/v1/txn", json.dumps(operations).encode())
        yield server, lambda key, value: server.call(f"/v1/kv/{key}", value)


def etcd_row(count):
    def entry(key, value):
        return {"key": encode(key.encode()), "value": encode(value)}

    with Etcd() as etcd:
        until("etcd", lambda: b"true" in etcd.call("/health"))
        for group in key_groups():
            etcd.call("/v3/kv/txn", {"success": [{"requestPut": entry(*pair)} for pair in group]}, method="POST")
        return measure(f"etcd {json.loads(etcd.call('/version'))['etcdserver']}: gRPC watch", etcd, count, CHANGES,
                       lambda: EtcdWatch(etcd), lambda *pair: etcd.call("/v3/kv/put", entry(*pair), method="POST"))


def idle_bytes(program, count, target):
    """Returns the growth of a new server's anonymous memory for each stream. The first streams warm up the server, and do not count."""
    with cluster(program, 1) as (server,):
        server.call(f"/v1/kv/{PREFIX}0", b"value")
        index = current_index(server)
        # Consul.Fast trims its heap one second after startup.
        time.sleep(2)
        with watching(count // 5, lambda number: EventStream(server, index, target(count + number))):
            before = server.megabytes("RssAnon")
            with watching(count, lambda number: EventStream(server, index, target(number))):
                return (server.megabytes("RssAnon") - before) * 1e6 / count


def section(options, programs):
    count = options.watchers
    yield [f"one of {thousands(KEYS)} keys changes", "watchers", "CPU per watcher", "bytes per watcher"]
    with filled(programs[0]) as (server, put):
        index = current_index(server)
        yield measure("Consul.Fast: event stream", server, count, CHANGES, lambda: EventStream(server, index), put)
        index = current_index(server)
        target = f"/v1/kv/{PREFIX}?recurse&changes"
        yield measure("Consul.Fast: delta query", server, count, CHANGES, lambda: BlockingQuery(server, index, target), put)
    if shutil.which("etcd"):
        yield etcd_row(count)
    for program in programs[1:]:
        with filled(program) as (server, put):
            index = current_index(server)
            yield measure("Consul: prefix watch", server, min(count, CONSUL_WATCHERS), CONSUL_CHANGES,
                          lambda: BlockingQuery(server, index, f"/v1/kv/{PREFIX}?recurse"), put)
    for name, target in (("a shared prefix", lambda _: f"{PREFIX}?recurse"), ("its own key", lambda number: f"{PREFIX}{number}?")):
        yield [f"memory of an idle stream of {name}", thousands(5 * count), "", thousands(idle_bytes(programs[0], 5 * count, target))]
