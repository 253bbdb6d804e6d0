"""A reconnect storm: thousands of client agents dial the leader at the same moment, while the servers use the shortest Raft timeouts.

Real agents compute their side of the handshake on their own hosts. These clients therefore prepare their ClientHello in advance, and use
OpenSSL directly instead of `perf/Load`, whose handshakes cost as much as the server's and would set the pace.
"""
import asyncio, contextlib, random, re, socket, ssl, struct, sys, time
from .fleet import connections_allowed
from .pages import columns, thousands
from .secured import SecuredCluster
from .servers import settle, until
from .write_probe import WriteProbe

KEY, VALUE = "config/greeting", b"the value that each client reads"
TLS_MODE, MULTIPLEX_MODE = b"\x03", b"\x04"
ATTEMPT_SECONDS, STORM_SECONDS = 60, 600
# A reply header whose `Error` is not the empty string.
RPC_ERROR = re.compile(rb"\xa5Error[^\xa0]")


def pack(fields):
    """Encodes a small MessagePack map of strings and of integers below 128."""
    def item(value):
        return bytes([value]) if isinstance(value, int) else struct.pack(">BH", 0xDA, len(value)) + value.encode()

    return bytes([0x80 | len(fields)]) + b"".join(item(name) + item(value) for name, value in fields.items())


def read_request(token):
    """Returns the yamux frames that open a stream and send an RPC for the key."""
    data, window_update, syn, stream = 0, 1, 1, 1
    rpc = pack({"ServiceMethod": "KVS.Get", "Seq": 0}) + pack({"Datacenter": "dc1", "Key": KEY, "Token": token})
    return struct.pack(">BBHII", 0, window_update, syn, stream, 0) + struct.pack(">BBHII", 0, data, 0, stream, len(rpc)) + rpc


class Client:
    """Dials from its own address, completes a mutual TLS handshake, and reads a key with its token. Retries until it has the value."""

    def __init__(self, number, token, context):
        self._address, self._token, self._context = f"127.8.{number // 250}.{1 + number % 250}", token, context
        self.errors = []
        self._prepare()

    async def connect(self, server):
        while True:
            try:
                async with asyncio.timeout(ATTEMPT_SECONDS):
                    return await self._attempt(server)
            except OSError as error:
                self.errors.append(repr(error))
                self.close()
                self._prepare()
                await asyncio.sleep(1 + random.random())

    def close(self):
        self._socket.close()

    def _prepare(self):
        self._socket = socket.socket()
        self._socket.setblocking(False)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._socket.bind((self._address, 0))
        self._input, self._output = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._output.write(TLS_MODE)
        self._tls = self._context.wrap_bio(self._input, self._output, server_hostname="server.dc1.consul")
        # The first step of the handshake writes the ClientHello to the output buffer.
        with contextlib.suppress(ssl.SSLWantReadError):
            self._tls.do_handshake()

    async def _attempt(self, server):
        await asyncio.get_running_loop().sock_connect(self._socket, (server.host, 8300))
        await self._complete(self._tls.do_handshake)
        self._tls.write(MULTIPLEX_MODE + read_request(self._token))
        reply = b""
        while VALUE not in reply:
            received = await self._complete(self._tls.read)
            reply += received
            if not received or RPC_ERROR.search(reply):
                raise ConnectionError(f"the RPC failed: {reply}")

    async def _complete(self, operation):
        """Exchanges bytes with the server until the TLS operation succeeds, and returns its result."""
        loop = asyncio.get_running_loop()
        while True:
            try:
                return operation()
            except ssl.SSLWantReadError:
                await loop.sock_sendall(self._socket, self._output.read())
                if not (received := await loop.sock_recv(self._socket, 16384)):
                    raise ConnectionError("the server closed the connection") from None
                self._input.write(received)


async def connect_all(clients, server):
    try:
        async with asyncio.timeout(STORM_SECONDS):
            await asyncio.gather(*(client.connect(server) for client in clients))
    except TimeoutError:
        errors = {error for client in clients for error in client.errors}
        sys.exit(f"not all clients connected within {STORM_SECONDS} s: {', '.join(sorted(errors)[:3])}")


def client_context(cluster):
    context = ssl.create_default_context(cafile=cluster.ca_file)
    context.load_cert_chain(*cluster.key_pair("client"))
    return context


def measure(options, program, count):
    with SecuredCluster(program, options.level, raft_multiplier=1) as cluster:
        cluster.start()
        tokens = cluster.create_node_tokens(count)
        until("the key", lambda: cluster.write(f"/v1/kv/{KEY}", VALUE))
        context = client_context(cluster)
        clients = [Client(number, token, context) for number, token in enumerate(tokens)]
        for client in clients:
            cluster.callback(client.close)
        settle(cluster.servers, interval=1, timeout=30)
        term = cluster.term()
        leader = cluster.current_leader()
        with WriteProbe(leader, cluster.management_token) as probe:
            begin = time.monotonic()
            asyncio.run(connect_all(clients, leader))
            seconds = time.monotonic() - begin
            writes = probe.stop()
        yield "elections", str(cluster.term() - term)
        yield "the slowest write", f"{thousands(1000 * writes.longest_seconds)} ms"
        yield "failed writes", str(writes.failures)
        yield "all agents have read a key", f"{seconds:.1f} s"
        yield "connection attempts that failed", thousands(sum(len(client.errors) for client in clients))


def section(options, programs):
    count = min(options.reconnecting, connections_allowed())
    return columns(f"{thousands(count)} agents reconnect together", programs, lambda program: measure(options, program, count))
