"""The latency of ordinary writes while many keys with a TTL expire together."""
import concurrent.futures, http.client, json, math, time
from .datacenter import set_key
from .pages import thousands
from .servers import cluster

KEYS, BATCH, SERVERS, ROUNDS = 100_000, 128, 3, 3
# The time from the first write to the shared deadline, and the part of it in which the baseline is measured.
LEAD_SECONDS, BASELINE_SECONDS = 12, 3
WRITE_INTERVAL = 0.001


def write_expiring(server, keys, deadline):
    """Writes keys whose TTLs all end at the deadline."""
    def write_batch(start):
        operations = [set_key(f"expiring/{number:07}", b"x" * 100) for number in range(start, min(start + BATCH, keys))]
        ttl = f"{deadline - time.monotonic():.3f}s"
        server.call("/v1/txn", json.dumps([{"KV": operation["KV"] | {"TTL": ttl}} for operation in operations]).encode())

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(write_batch, range(0, keys, BATCH)))


def write_until(connection, is_done):
    """Returns the latencies of sequential writes, in milliseconds."""
    latencies = []
    while not is_done():
        start = time.monotonic()
        connection.request("PUT", "/v1/kv/other", str(start))
        if connection.getresponse().read() != b"true":
            raise RuntimeError("a write failed")
        latencies.append((time.monotonic() - start) * 1000)
        time.sleep(WRITE_INTERVAL)
    return latencies


def measure(server, keys):
    """Returns the latencies before and during the expiry, and the seconds from the deadline to the last deletion."""
    deadline = time.monotonic() + LEAD_SECONDS
    write_expiring(server, keys, deadline)
    if (spare := deadline - BASELINE_SECONDS - time.monotonic()) < 0:
        raise RuntimeError("the keys were written too slowly to measure a baseline")
    time.sleep(spare)
    connection = http.client.HTTPConnection(server.host, 8500)

    def is_gone(number):
        connection.request("GET", f"/v1/kv/expiring/{number:07}")
        response = connection.getresponse()
        response.read()
        return response.status == 404

    # Listing the prefix would be the heaviest load here, so one key of each transaction is polled, until it is gone.
    remaining = list(range(keys - 1, -1, -BATCH))

    def are_all_gone():
        while remaining and is_gone(remaining[-1]):
            remaining.pop()
        return not remaining

    before = write_until(connection, lambda: time.monotonic() >= deadline)
    during = write_until(connection, are_all_gone)
    connection.close()
    return before, during, time.monotonic() - deadline


def p99(latencies):
    return f"{sorted(latencies)[math.ceil(len(latencies) * 0.99) - 1]:.1f} ms"


def section(_, programs, keys=KEYS):
    yield [f"{thousands(keys)} keys expire together on {SERVERS} servers", "Consul.Fast"]
    with cluster(programs[0], SERVERS) as (leader, *_):
        before, during, delays = zip(*(measure(leader, keys) for _ in range(ROUNDS)))
    yield ["p99 of other writes before", p99(sum(before, []))]
    yield ["p99 of other writes during the expiry", p99(sum(during, []))]
    yield ["the slowest of them", f"{max(sum(during, [])):.1f} ms"]
    yield ["the last key is deleted after its deadline", f"{max(delays):.2f} s"]
