"""The servers under comparison. Each has its own loopback address and temporary directory."""
import contextlib, itertools, json, os, pathlib, re, subprocess, sys, tempfile, time, urllib.request
from .isolation import spawn

ROOT = pathlib.Path(__file__).resolve().parents[2]
OURS = pathlib.Path(os.environ.get("CONSUL_FAST_BINARY", ROOT / "artifacts/publish/consul-fast")).resolve()
_hosts = itertools.cycle(f"127.0.{network}.{host}" for network in range(83, 255) for host in range(1, 255))
_web = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def until(what, condition, pause=0.05):
    """Polls the condition until it returns a true value, and returns that value."""
    deadline, reason = time.monotonic() + 60, ""
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except OSError as error:
            reason = f": {error}"
        time.sleep(pause)
    sys.exit(f"waited a minute for {what}{reason}")


def process_cpu(pid):
    """Returns user plus system CPU time in seconds, from the kernel's per-process clock."""
    return time.clock_gettime(~pid << 3 | 2)


def total_cpu(processes):
    return sum(process.cpu() for process in processes)


def cores_used(processes, seconds):
    """Waits, and returns the number of cores that the processes used in that time."""
    begin, before = time.monotonic(), total_cpu(processes)
    time.sleep(seconds)
    return (total_cpu(processes) - before) / (time.monotonic() - begin)


def settle(processes, interval, timeout):
    """Waits until the processes use less than a quarter of a core for one interval, or until the timeout."""
    deadline = time.monotonic() + timeout
    while cores_used(processes, interval) > 0.25 and time.monotonic() < deadline:
        pass


class Process(contextlib.AbstractContextManager):
    def __init__(self):
        self.host = next(_hosts)
        self.url = f"http://{self.host}:8500"
        self._folder = tempfile.TemporaryDirectory()
        self.folder = pathlib.Path(self._folder.name)
        self.log = self.folder / "log"

    def start(self, *words):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("CONSUL_")}
        self.begin, self._words = time.monotonic(), words
        with self.log.open("ab") as log:
            self._process = spawn(*words, env=environment, stdout=log, stderr=log)
        self.pid = self._process.pid

    def restart(self):
        self.kill()
        self._process.wait()
        self.start(*self._words)

    def open(self, path, body=None, headers=None, method=None):
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        request = urllib.request.Request(self.url + path, data, headers or {}, method=method or ("GET" if data is None else "PUT"))
        return _web.open(request, timeout=120)

    def call(self, path, body=None, headers=None, method=None):
        with self.open(path, body, headers, method) as response:
            return response.read()

    def cpu(self):
        return process_cpu(self.pid)

    def megabytes(self, kind="VmRSS"):
        return int(pathlib.Path(f"/proc/{self.pid}/status").read_text().split(kind + ":")[1].split()[0]) * 1024 / 1e6

    def kill(self):
        self._process.kill()

    def __exit__(self, *_):
        self.kill()
        self._process.wait()
        self._folder.cleanup()


class Agent(Process):
    def __init__(self, program, *flags, raft_multiplier=2, **settings):
        """A `raft_multiplier` of None leaves the agent's default."""
        super().__init__()
        self.name = self.host.replace(".", "-")
        defaults = {
            "disable_update_check": True,
            "log_level": "ERROR",
            "limits": {"http_max_conns_per_client": 15000, "rpc_max_conns_per_client": 1_000_000},
            "performance": {"raft_multiplier": raft_multiplier} if raft_multiplier else {},
        }
        file = self.folder / "settings.json"
        file.write_text(json.dumps(defaults | settings))
        self.start(program, "agent", f"-node={self.name}", f"-data-dir={self.folder}/data", f"-bind={self.host}", f"-client={self.host}",
                   f"-config-file={file}", *flags)


@contextlib.contextmanager
def cluster(program, size, headers=None, **settings):
    """Starts a cluster and yields its servers, leader first."""
    with contextlib.ExitStack() as stack:
        servers = []
        for _ in range(size):
            joins = [f"-retry-join={server.host}" for server in servers]
            flags = ["-server", f"-bootstrap-expect={size}", "-retry-interval=1s", *joins]
            servers.append(stack.enter_context(Agent(program, *flags, **settings)))
        for server in servers:
            until(f"the server on {server.host}", lambda: server.call("/v1/kv/ready", b"yes", headers))
        leader = json.loads(servers[0].call("/v1/status/leader")).split(":")[0]
        yield sorted(servers, key=lambda server: server.host != leader)


def identify_ours() -> dict[str, str]:
    """Returns the version of Consul.Fast without its commit, such as 0.3.0 or 0.4.0-dev."""
    output = subprocess.run([OURS, "version"], capture_output=True, text=True).stdout
    match = re.search(r"^Consul\.Fast v(\d+\.\d+\.\d+(-[a-z]+)?)", output, re.M) or sys.exit(f"{OURS} reports no version of Consul.Fast")
    return {"version": match[1]}


def identify_consul(program):
    """Returns the version of a Consul binary and of the Go compiler that built it, which changes Consul's speed considerably."""
    with Agent(program) as agent:
        report = json.loads(until("Consul's version", lambda: agent.call("/v1/agent/self")))
    return {"consul": report["Config"]["Version"], "go": report["Stats"]["runtime"]["version"].removeprefix("go")}
