"""Measures how long writes wait at a server. The probe is a separate process, so that the load generator's work does not delay it."""
import contextlib, http.client, json, select, subprocess, sys, time, typing
from .isolation import spawn
from .servers import ROOT

INTERVAL = 0.01


class WriteDelays(typing.NamedTuple):
    longest_seconds: float
    failures: int


class WriteProbe(contextlib.AbstractContextManager):
    def __init__(self, server, token):
        self._process = spawn(sys.executable, "-m", __name__, server.host, token,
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


def main(host, token):
    """Prints a line when it is connected, writes one key after another until its input ends, and prints the delays."""
    connection = http.client.HTTPConnection(host, 8500, timeout=120)
    connection.connect()
    print("ready", flush=True)
    longest, failures = 0, 0
    while True:
        begin = time.monotonic()
        connection.request("PUT", "/v1/kv/probe", str(begin), {"X-Consul-Token": token})
        failures += connection.getresponse().read().strip() != b"true"
        longest = max(longest, time.monotonic() - begin)
        if select.select([sys.stdin], [], [], INTERVAL)[0]:
            break
    print(json.dumps(WriteDelays(longest, failures)))


if __name__ == "__main__":
    main(*sys.argv[1:])
