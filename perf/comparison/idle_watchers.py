"""The live heap of one server whose keys are rewritten continuously, without and with watchers that started at different times."""
import argparse
import contextlib
import os
import socket
import time
from collections.abc import Iterator, Sequence

from .pages import columns, thousands
from .servers import Agent, cluster

WATCHERS = 2000
KEYS, VALUE_BYTES = 200, 50_000
# Enough writes to fill the Raft log cache and the change log, so that both measurements include them.
WARMUP_WRITES = 2000
# Longer than unused buffers stay in their pool.
SETTLE_SECONDS = 12


def rewrite(server: Agent, number: int) -> None:
    server.call(f"/v1/kv/data/{number % KEYS}", os.urandom(VALUE_BYTES))


def park(server: Agent, index: str) -> socket.socket:
    connection = socket.create_connection((server.host, 8500))
    connection.sendall(f"GET /v1/kv/ready?index={index}&wait=10m HTTP/1.1\r\nHost: server\r\n\r\n".encode())
    return connection


def measure_live_heap(server: Agent) -> float:
    time.sleep(SETTLE_SECONDS)
    # Go frees the contents of its pools in the second collection.
    for _ in range(2):
        server.call("/debug/pprof/heap?gc=1")
    metrics = server.call("/v1/agent/metrics?format=prometheus").decode()
    return float(metrics.split("\ngo_memstats_heap_alloc_bytes ")[1].split()[0])


def measure(program: str) -> Iterator[tuple[str, str]]:
    settings = {"enable_debug": True, "telemetry": {"prometheus_retention_time": "1m"}}
    with cluster(program, 1, **settings) as (server,), contextlib.ExitStack() as watchers:
        for number in range(WARMUP_WRITES):
            rewrite(server, number)
        without_watchers = measure_live_heap(server)
        with server.open("/v1/kv/ready") as response:
            index = response.headers["X-Consul-Index"]
        for number in range(WATCHERS):
            watchers.enter_context(park(server, index))
            rewrite(server, number)
        with_watchers = measure_live_heap(server)
    yield "without watchers", f"{without_watchers / 1e6:.1f} MB"
    yield f"with {thousands(WATCHERS)} idle watchers", f"{with_watchers / 1e6:.1f} MB"
    yield "for each watcher", f"{(with_watchers - without_watchers) / WATCHERS / 1e3:.1f} KB"


def section(_: argparse.Namespace, programs: Sequence[str]) -> Iterator[list[str]]:
    yield from columns(f"live heap while {KEYS * VALUE_BYTES // 10**6} MB of keys are rewritten", programs, measure)
