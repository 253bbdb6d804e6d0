"""Runs `consul-fast bench`, which measures both products."""
import json
import subprocess
import sys
from typing import Any

from .servers import OURS, Agent


def bench(server: Agent, seconds: float, *flags: str) -> Any:
    """Returns the JSON report."""
    command = [str(OURS), "bench", f"-http-addr={server.url}", f"-pid={server.pid}", f"-duration={seconds:g}s", "-format=json", *flags]
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(done.stdout + done.stderr)
    return json.loads(done.stdout)


def latency(report: Any, share: str) -> str:
    return f"{report['LatencyMicroseconds'][share] / 1000:.1f} ms"
