"""The resident memory of one Consul.Fast server after a peak, and while a large state is rewritten."""
import concurrent.futures, json, random, time
from .datacenter import set_key
from .pages import thousands
from .servers import cluster

# Consul's limit for the operations in a transaction.
BATCH = 64
PEAK_KEYS, LARGE_VALUES, LARGE_VALUE_BYTES = 120_000, 100, 500_000
RECOVERY_SECONDS, RECOVERY_WRITES_PER_SECOND = 60, 20
REWRITES = 2


def write_keys(server, numbers, byte):
    """Sets the numbered keys to 100 copies of the byte."""
    def write_batch(start):
        operations = [set_key(f"data/{number // 1000:04}/key-{number:07}", byte * 100) for number in numbers[start:start + BATCH]]
        server.call("/v1/txn", json.dumps(operations).encode())

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(write_batch, range(0, len(numbers), BATCH)))


def resident(server, kind="VmRSS"):
    return f"{thousands(server.megabytes(kind))} MB"


def peak(_, programs):
    def write_all(byte):
        write_keys(server, range(PEAK_KEYS), byte)
        for number in range(LARGE_VALUES):
            server.call(f"/v1/kv/large/{number}", byte * LARGE_VALUE_BYTES)

    yield [f"{thousands(PEAK_KEYS)} keys and {LARGE_VALUES} values of {LARGE_VALUE_BYTES // 1000} KB", "Consul.Fast"]
    with cluster(programs[0], 1) as (server,):
        write_all(b"a")
        for listing in ("data/?keys", "data/?recurse", "large/?recurse"):
            server.call(f"/v1/kv/{listing}")
        write_all(b"b")
        for prefix in ("data/", "large/"):
            server.call(f"/v1/kv/{prefix}?recurse", method="DELETE")
        deleted = time.monotonic()
        for number in range(1, RECOVERY_SECONDS * RECOVERY_WRITES_PER_SECOND + 1):
            server.call(f"/v1/kv/small/{number % 10}", str(number).encode())
            time.sleep(max(0, deleted + number / RECOVERY_WRITES_PER_SECOND - time.monotonic()))
        yield ["the peak while they are written, listed, rewritten and deleted", resident(server, "VmHWM")]
        yield [f"{RECOVERY_SECONDS} s later, under {RECOVERY_WRITES_PER_SECOND} small writes a second", resident(server)]


def rewrite(options, programs):
    yield [f"{thousands(options.keys)} keys with 100-byte values", "Consul.Fast"]
    with cluster(programs[0], 1) as (server,):
        numbers = list(range(options.keys))
        write_keys(server, numbers, b"a")
        yield ["after they are written", resident(server)]
        for round_number in range(REWRITES):
            random.Random(round_number).shuffle(numbers)
            write_keys(server, numbers, str(round_number).encode())
        yield [f"the peak while all are rewritten {REWRITES} times in random order", resident(server, "VmHWM")]
