"""Runs `consul-fast bench`, which measures both products."""
import json
import subprocess
import sys
from typing import Any

from .servers import OURS, Agent


def attempt(server: Agent, seconds: float, *flags: str) -> Any:
    """Returns the JSON report, which has a `Problem` if the load did not hold."""
    command = [str(OURS), "bench", f"-http-addr={server.url}", f"-pid={server.pid}", f"-duration={seconds:g}s", "-format=json", *flags]
    done = subprocess.run(command, capture_output=True, text=True)
    report = json.loads(done.stdout or "{}")
    if done.returncode != 0 and not report.get("Problem"):
        sys.exit(done.stdout + done.stderr)
    return report


def bench(server: Agent, seconds: float, *flags: str) -> Any:
    """Returns the JSON report of a load that must hold."""
    report = attempt(server, seconds, *flags)
    if problem := report.get("Problem"):
        sys.exit(f"bench failed: {problem}: {report['Failures']}")
    return report


def latency(report: Any, share: str) -> str:
    return f"{report['LatencyMicroseconds'][share] / 1000:.1f} ms"
