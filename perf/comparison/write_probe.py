"""Measures how long writes wait at a server. The probe is a separate process, so that the load generator's work does not delay it."""
import contextlib, http.client, json, select, subprocess, sys, time, typing
from .isolation import spawn
from .servers import ROOT, process_cpu

INTERVAL = 0.01


class WriteDelays(typing.NamedTuple):
    median_seconds: float
    p99_seconds: float
    longest_seconds: float
    # The most CPU time that the server used while one write was in flight.
    most_cpu_seconds: float
    failures: int


class WriteProbe(contextlib.AbstractContextManager):
    def __init__(self, server, token):
        self._process = spawn(sys.executable, "-m", __name__, server.host, str(server.pid), token,
                              cwd=ROOT / "perf", stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self._read()

    def stop(self):
        self._process.stdin.close()
        return WriteDelays(*json.loads(self._read()))

    def _read(self):
        return self._process.stdout.readline() or sys.exit("the write probe has failed")

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()


def main(host, pid, token):
    """Prints a line when it is connected, writes one key after another until its input ends, and prints the delays."""
    connection = http.client.HTTPConnection(host, 8500, timeout=120)
    connection.connect()
    print("ready", flush=True)
    delays, most_cpu, failures = [], 0, 0
    while True:
        begin, cpu_before = time.monotonic(), process_cpu(int(pid))
        connection.request("PUT", "/v1/kv/probe", str(begin), {"X-Consul-Token": token})
        failures += connection.getresponse().read().strip() != b"true"
        delay = time.monotonic() - begin
        # A stall also delays the writes that were due during it.
        delays += [delay - missed * INTERVAL for missed in range(1 + int(delay / INTERVAL))]
        most_cpu = max(most_cpu, process_cpu(int(pid)) - cpu_before)
        if select.select([sys.stdin], [], [], INTERVAL)[0]:
            break
    delays.sort()
    print(json.dumps(WriteDelays(delays[len(delays) // 2], delays[len(delays) * 99 // 100], delays[-1], most_cpu, failures)))


if __name__ == "__main__":
    main(*sys.argv[1:])
