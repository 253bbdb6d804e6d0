"""A datacenter as it runs in production: three servers and a client agent, with gossip encryption, TLS and default-deny ACLs."""
import base64, concurrent.futures, contextlib, itertools, json, threading, time, urllib.error
from .secured import SecuredCluster, concurrently
from .servers import until

NODES, SERVICES, INSTANCES, WEB_INSTANCES = 1000, 200, 3000, 100
PREFIXES, KEYS_PER_PREFIX = 200, 50
VALUE, LARGE_VALUE = b"x" * 200, b"x" * 200_000
TEAMS = 100
CHANGES_PER_SECOND = 10

APPLICATION_RULES = """
key_prefix ""        { policy = "write" }
key_prefix "secret/" { policy = "deny" }
service_prefix ""    { policy = "write" intentions = "read" }
service "vault"      { policy = "deny" }
node_prefix ""       { policy = "write" }
session_prefix ""    { policy = "write" }
query_prefix ""      { policy = "write" }
agent_prefix ""      { policy = "read" }
"""


def hidden_from(team):
    """Returns the number of the service and of the key prefix that the team may not read, so every team sees different lists."""
    return TEAMS + team


def team_rules(team):
    return f"""
    key_prefix "app/"                      {{ policy = "read" }}
    key_prefix "app/{hidden_from(team)}/"  {{ policy = "deny" }}
    key_prefix "team/{team}/"              {{ policy = "write" }}
    service_prefix ""                      {{ policy = "read" }}
    service "svc{team}"                    {{ policy = "write" }}
    service "svc{hidden_from(team)}"       {{ policy = "deny" }}
    node_prefix ""                         {{ policy = "read" }}
    """


def service_name(instance):
    return "web" if instance < WEB_INSTANCES else f"svc{instance % SERVICES}"


def instances(service):
    return [instance for instance in range(INSTANCES) if service_name(instance) == service]


def node(instance):
    """Returns the node that the instance runs on."""
    number = instance % NODES
    return {"Node": f"n{number}", "Address": f"10.0.{number // 250}.{number % 250}", "Meta": {"rack": f"r{number % 10}"}}


def service(instance):
    name = service_name(instance)
    return {"ID": f"{name}-{instance}", "Service": name, "Tags": ["a", f"v{instance % 2}"], "Port": 8000 + instance,
            "Meta": {"v": str(instance % 3)}}


def check(instance, output="HTTP GET: 200 OK"):
    return {"Node": node(instance)["Node"], "CheckID": f"c{instance}", "Name": "http", "Status": "passing",
            "ServiceID": service(instance)["ID"], "Output": output}


def set_key(key, value):
    return {"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(value).decode()}}


class Datacenter(SecuredCluster):
    def start(self):
        super().start()
        self.client = self.add_client()
        self.agents = [*self.servers, self.client]
        self._versions = itertools.count(1)

    def _create_token(self, name, rules):
        self.create_policy(name, rules)
        return self.write("/v1/acl/token", {"Policies": [{"Name": name}]})["SecretID"]

    def _register(self, instance):
        host = node(instance)
        self.write("/v1/catalog/register", {"Node": host["Node"], "Address": host["Address"], "NodeMeta": host["Meta"],
                                            "Service": service(instance), "Check": check(instance)})

    def _write_prefix(self, prefix):
        self.write("/v1/txn", [set_key(f"app/{prefix}/{key}", VALUE) for key in range(KEYS_PER_PREFIX)])

    def fill(self):
        self.token = self._create_token("app", APPLICATION_RULES)
        self.team_tokens = [self._create_token(f"team-{team}", team_rules(team)) for team in range(TEAMS)]
        concurrently(self._register, range(INSTANCES))
        concurrently(self._write_prefix, range(PREFIXES))
        self.write("/v1/kv/big", LARGE_VALUE)
        self.write("/v1/query", {"Name": "near-web", "Service": {"Service": "web", "OnlyPassing": True}}, method="POST")
        sources = [{"Name": f"svc{number}", "Action": "allow"} for number in range(20)]
        until("intentions", lambda: self.write("/v1/config", {"Kind": "service-intentions", "Name": "web", "Sources": sources}))
        self.session = self.write("/v1/session/create", {"TTL": "24h", "Node": "n1", "Checks": []})["ID"]

        # DNS queries use the agent's default token.
        until("the client agent", lambda: self.write("/v1/agent/token/default", {"Token": self.token}, self.client))
        self.write("/v1/agent/service/register", {"Name": "local", "Check": {"TTL": "24h", "Status": "passing"}}, self.client)
        until("the client agent's service", lambda: json.loads(self.client.call("/v1/catalog/service/local")))

    def prefer_follower(self):
        """Makes the client agent prefer a follower, as two of three client agents do.

        Agents choose their server at random and rebalance every few minutes. Forwarding by a follower can double the cost of a request, so
        the choice would otherwise decide the comparison. In both products, an RPC without a route moves the agent to its next server.
        """
        def reads_from_follower():
            time.sleep(0.005)
            with self.client.open("/v1/kv/ready?stale") as response:
                return int(response.headers["X-Consul-LastContact"]) > 0

        def try_next_server():
            if any(reads_from_follower() for _ in range(5)):
                return True
            with contextlib.suppress(urllib.error.HTTPError):
                self.client.call("/v1/kv/ready?dc=missing")
            return False

        until("the client agent to use a follower", try_next_server)

    def change(self):
        """Changes a check of `web`, a node, another instance with its check, and a key. Returns the text that was written."""
        version = next(self._versions)
        text = f"version {version}"
        other = WEB_INSTANCES + version * 37 % (INSTANCES - WEB_INSTANCES)
        self.write("/v1/txn", [
            {"Check": {"Verb": "set", "Check": check(version % WEB_INSTANCES, text)}},
            {"Node": {"Verb": "set", "Node": node(other) | {"Meta": {"rack": text}}}},
            {"Service": {"Verb": "set", "Node": node(other)["Node"], "Service": service(other) | {"Meta": {"v": text}}}},
            {"Check": {"Verb": "set", "Check": check(other, text)}},
            set_key(f"app/{version % PREFIXES}/0", text.encode().ljust(len(VALUE))),
        ])
        return text

    @contextlib.contextmanager
    def changing(self):
        """Changes the data at a fixed rate in the background."""
        stopped = threading.Event()

        def keep_changing():
            due = time.monotonic()
            while not stopped.wait(due - time.monotonic()):
                self.change()
                due += 1 / CHANGES_PER_SECOND

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            writer = pool.submit(keep_changing)
            try:
                yield
            finally:
                stopped.set()
            writer.result()
