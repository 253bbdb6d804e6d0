"""Keeps a run from affecting the machine: a private network, a reserve of free memory, and no process that outlives the run."""
import contextlib, os, pathlib, resource, signal, subprocess, sys
from . import key_exchange

RESERVE_BYTES = 2 * 10**9
_INSIDE = "CONSUL_FAST_COMPARE_ISOLATED"


@contextlib.contextmanager
def isolated():
    """Restarts this script with its own network namespace and OpenSSL configuration, and runs the block while watching the memory."""
    if _INSIDE not in os.environ:
        user = [] if os.geteuid() == 0 else ["--map-root-user"]
        environment = os.environ | key_exchange.ENVIRONMENT | {_INSIDE: "1"}
        os.execvpe("unshare", ["unshare", "--net", *user, sys.executable, *sys.argv], environment)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: _abort("interrupted"))
    signal.signal(signal.SIGALRM, _check_memory)
    signal.setitimer(signal.ITIMER_REAL, 0.2, 0.2)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


def spawn(*words, **options):
    """Starts a process that the kernel kills when the calling thread ends, even if this script is killed."""
    return subprocess.Popen(["setpriv", "--pdeathsig=KILL", *words], **options)


def _check_memory(*_):
    available = int(pathlib.Path("/proc/meminfo").read_text().split("MemAvailable:")[1].split()[0]) * 1024
    if available < RESERVE_BYTES:
        _abort(f"aborted: only {available / 1e9:.1f} GB of memory is available; lower the size of the table, such as --clients or --keys")


def _abort(message):
    """Unwinds the main thread, which stops the processes and deletes their directories."""
    signal.setitimer(signal.ITIMER_REAL, 0)
    sys.exit(message)
