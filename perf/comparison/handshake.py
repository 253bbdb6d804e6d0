"""A server's CPU time for one client agent's connection, nearly all of which is the mutual TLS handshake."""
import argparse
import asyncio
import contextlib
import sys
from collections.abc import Iterator, Sequence

from . import key_exchange
from .reconnect import KEY, VALUE, Client, client_context, connect_all
from .secured import HTTPS_PORT, SecuredCluster
from .servers import settle, until

CONNECTIONS = 320
# Enough to keep the server busy, and too few for a queue or a timeout.
CONCURRENT = 8


class Product:
    def __init__(self, stack: contextlib.ExitStack, program: str, level: int | None) -> None:
        cluster = stack.enter_context(SecuredCluster(program, level))
        cluster.start(1)
        key_exchange.verify(cluster.leader.host, HTTPS_PORT)
        until("the key", lambda: cluster.write(f"/v1/kv/{KEY}", VALUE))
        self._server, self._token, self._context = cluster.leader, cluster.create_node_tokens(1)[0], client_context(cluster)

    def measure(self) -> float:
        """Returns the CPU seconds per connection. Each reads a key, because only a reply proves that its certificate was accepted."""
        clients = [Client(number, self._token, self._context) for number in range(CONNECTIONS)]
        before = self._server.cpu()
        asyncio.run(self._connect(clients))
        settle([self._server], interval=0.05, timeout=3)
        if errors := [error for client in clients for error in client.errors]:
            sys.exit(f"{len(errors)} connection attempts failed, so the cost of a handshake is unknown: {errors[0]}")
        return float(self._server.cpu() - before) / CONNECTIONS

    async def _connect(self, clients: Sequence[Client]) -> None:
        for first in range(0, len(clients), CONCURRENT):
            group = clients[first:first + CONCURRENT]
            await connect_all(group, self._server)
            for client in group:
                client.close()


def section(options: argparse.Namespace, programs: Sequence[str]) -> Iterator[list[str]]:
    with contextlib.ExitStack() as stack:
        products = [Product(stack, program, options.level) for program in programs]
        # The first round only fills caches and pools.
        rounds = [[product.measure() for product in products] for _ in range(1 + options.rounds)][1:]
    median = sorted(rounds, key=lambda costs: costs[0] / costs[1] if len(costs) > 1 else costs[0])[len(rounds) // 2]
    yield ["A client agent connects", *["Consul.Fast", "Consul"][:len(programs)], *["times Consul's"] * (len(programs) - 1)]
    yield ["the server's CPU time", *(f"{cost * 1e3:.2f} ms" for cost in median), *(f"{median[0] / cost:.1f}" for cost in median[1:])]
