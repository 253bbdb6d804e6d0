"""The CPU time of an agent's HTTP checks. Each check opens a new connection, so with TLS the key exchange dominates."""
import argparse
import contextlib
import http.server
import json
import ssl
import subprocess
import tempfile
import threading
from collections.abc import Iterator, Sequence

from .pages import columns
from .servers import OURS, Agent, cluster, cores_used, until

CHECKS = 20
SECONDS = 8
# The only key exchange group that a target accepts, by its name in OpenSSL. With "any", it accepts the agent's first choice.
TARGETS = {"HTTP": None, "HTTPS": "any", "HTTPS, the target accepts only P-256": "prime256v1"}


class Target(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        """Overrides the access log."""


@contextlib.contextmanager
def serve(group: str | None) -> Iterator[str]:
    """Yields the URL of a target."""
    with tempfile.TemporaryDirectory() as folder, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Target) as server:
        if group:
            for command in (["ca", "create"], ["cert", "create", "-server"]):
                subprocess.run([OURS, "tls", *command], cwd=folder, check=True, capture_output=True)
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(f"{folder}/dc1-server-consul-0.pem", f"{folder}/dc1-server-consul-0-key.pem")
            if group != "any":
                context.set_ecdh_curve(group)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"{'https' if group else 'http'}://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()


def count_passing(agent: Agent) -> int:
    return sum(check["Status"] == "passing" for check in json.loads(agent.call("/v1/agent/checks")).values())


def measure(program: str) -> Iterator[tuple[str, str]]:
    for label, group in TARGETS.items():
        with serve(group) as url, cluster(program, 1) as (agent,):
            idle = cores_used([agent], SECONDS / 4)
            for number in range(CHECKS):
                agent.call("/v1/agent/check/register", {"Name": f"check-{number}", "HTTP": url, "Interval": "1s", "TLSSkipVerify": True})
            until("passing checks", lambda: count_passing(agent) == CHECKS)
            yield label, f"{(cores_used([agent], SECONDS) - idle) / CHECKS * 1e3:.1f} ms"


def section(_: argparse.Namespace, programs: Sequence[str]) -> Iterator[list[str]]:
    yield from columns("CPU per check", programs, measure)
