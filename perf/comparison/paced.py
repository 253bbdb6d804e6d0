"""Sends HTTP requests at fixed rates, however slowly the agent responds, and measures each from the time for which it was scheduled."""
import collections
import dataclasses
import json
import re
import select
import socket
import sys
import time
from collections.abc import Callable, Sequence

CONNECTIONS_MAX = 256
# How long after the end of the schedule a response still counts.
GRACE_SECONDS = 2.0
_CONTENT_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.I)


@dataclasses.dataclass(frozen=True)
class Flow:
    """One kind of request. `build` receives a running number, and returns the method, the path and the body."""
    per_second: float
    build: Callable[[int], tuple[str, str, object]]
    # Bytes that every response must contain.
    expect: bytes


@dataclasses.dataclass(frozen=True)
class Outcome:
    scheduled: int
    # In seconds and ascending, for the requests that got a response in time.
    latencies: list[float]

    @property
    def is_complete(self) -> bool:
        return len(self.latencies) == self.scheduled

    def percentile(self, percent: int) -> float | None:
        """Returns None if fewer than that share of the scheduled requests got a response."""
        rank = self.scheduled * percent // 100
        return self.latencies[rank] if rank < len(self.latencies) else None


@dataclasses.dataclass(frozen=True)
class _Request:
    due: float
    data: bytes
    expect: bytes


def _encode(method: str, path: str, body: object, token: str) -> bytes:
    data = body if isinstance(body, bytes) else json.dumps(body).encode()
    return f"{method} {path} HTTP/1.1\r\nHost: agent\r\nX-Consul-Token: {token}\r\nContent-Length: {len(data)}\r\n\r\n".encode() + data


def _schedule(flows: Sequence[Flow], seconds: float, token: str) -> list[_Request]:
    """Spaces each flow's requests evenly. The flows are offset, so that they do not all start together."""
    requests = [_Request((number + position / len(flows)) / flow.per_second, _encode(*flow.build(number), token), flow.expect)
                for position, flow in enumerate(flows) for number in range(round(flow.per_second * seconds))]
    return sorted(requests, key=lambda request: request.due)


def _is_complete(response: bytes) -> bool:
    head, separator, body = response.partition(b"\r\n\r\n")
    if not separator:
        return False
    length = _CONTENT_LENGTH.search(head)
    return len(body) >= int(length[1]) if length else body.endswith(b"\r\n0\r\n\r\n")


class Sender:
    """Keeps its connections between runs, and opens another whenever a request is due and all are busy."""

    def __init__(self, host: str, token: str) -> None:
        self._host, self._token = host, token
        self._idle: list[socket.socket] = []
        self._busy: dict[socket.socket, tuple[_Request, bytes]] = {}

    def run(self, flows: Sequence[Flow], seconds: float) -> Outcome:
        waiting = collections.deque(_schedule(flows, seconds, self._token))
        scheduled, latencies, begin = len(waiting), [], time.monotonic()
        while (waiting or self._busy) and (now := time.monotonic() - begin) < seconds + GRACE_SECONDS:
            can_send = bool(waiting) and len(self._busy) < CONNECTIONS_MAX
            if can_send and waiting[0].due <= now:
                self._send(waiting.popleft())
                continue
            for connection in select.select(self._busy, [], [], waiting[0].due - now if can_send else 0.1)[0]:
                if request := self._receive(connection):
                    latencies.append(time.monotonic() - begin - request.due)
        while self._busy:
            self._busy.popitem()[0].close()
        return Outcome(scheduled, sorted(latencies))

    def close(self) -> None:
        while self._idle:
            self._idle.pop().close()

    def _send(self, request: _Request) -> None:
        connection = self._idle.pop() if self._idle else socket.create_connection((self._host, 8500))
        connection.sendall(request.data)
        self._busy[connection] = (request, b"")

    def _receive(self, connection: socket.socket) -> _Request | None:
        """Returns the request once its response is complete."""
        request, response = self._busy[connection]
        response += connection.recv(1 << 18) or sys.exit("the agent closed a connection")
        if not _is_complete(response):
            self._busy[connection] = (request, response)
            return None
        if not response.startswith(b"HTTP/1.1 200") or request.expect not in response:
            sys.exit(f"unexpected response to {request.data[:60]!r}: {response[:400]!r}")
        del self._busy[connection]
        self._idle.append(connection)
        return request
