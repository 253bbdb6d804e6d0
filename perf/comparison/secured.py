"""A cluster that is secured as in production: gossip encryption, mutual TLS between agents and default-deny ACLs."""
import base64, concurrent.futures, contextlib, json, os, re, subprocess, tempfile, uuid
from .servers import OURS, Agent, cluster, until

HTTPS_PORT = 8501
# The settings that `SecuredCluster.allocated` needs. Consul spends CPU time on them for each request, so they are not the default.
METRICS = {"telemetry": {"prometheus_retention_time": "60s", "disable_hostname": True}}
NODES_PER_SERVICE = 10

NODE_RULES = """
key_prefix "nodes/"  { policy = "read" }
key_prefix "config/" { policy = "read" }
session_prefix ""    { policy = "write" }
"""


def gossip_key():
    return base64.b64encode(os.urandom(32)).decode()


def concurrently(work, items):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(work, items))


class SecuredCluster(contextlib.ExitStack):
    """`level` is the state level of a Consul.Fast cluster; None leaves the default. `settings` apply to all agents."""

    def __init__(self, program, level=None, raft_multiplier=3, **settings):
        super().__init__()
        self.level, self.has_metrics = level, "telemetry" in settings
        self._program, self._extra_settings = program, {"raft_multiplier": raft_multiplier, **settings}
        self.gossip_key, self.management_token = gossip_key(), str(uuid.uuid4())
        self._headers = {"X-Consul-Token": self.management_token}

    def start(self, size=3):
        """Starts the servers. `leader` does not follow later elections."""
        self._certificates = self.enter_context(tempfile.TemporaryDirectory())
        for command in (["ca", "create"], ["cert", "create", "-server"], ["cert", "create", "-client"]):
            subprocess.run([OURS, "tls", *command], cwd=self._certificates, check=True, capture_output=True)
        self.ca_file = f"{self._certificates}/consul-agent-ca.pem"
        level = {"initial_state_level": self.level} if self._program == OURS and self.level is not None else {}
        self.servers = self.enter_context(cluster(self._program, size, self._headers, **self._settings("server"), **level))
        self.leader = self.servers[0]
        until("all servers to be voters", lambda: sum(peer["Voter"] for peer in self._raft_configuration()["Servers"]) == size)
        self._apply_level()

    def add_client(self, server=None):
        return self.enter_context(Agent(self._program, f"-retry-join={(server or self.leader).host}", **self._settings("client")))

    def key_pair(self, role):
        """Returns the paths of the certificate and the key that all servers, or all clients, present."""
        return f"{self._certificates}/dc1-{role}-consul-0.pem", f"{self._certificates}/dc1-{role}-consul-0-key.pem"

    def read(self, path, agent=None):
        return json.loads((agent or self.leader).call(path, headers=self._headers))

    def write(self, path, body, agent=None, method="PUT"):
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        return json.loads((agent or self.leader).call(path, data, self._headers, method) or "true")

    def create_policy(self, name, rules):
        until("ACLs", lambda: self.write("/v1/acl/policy", {"Name": name, "Rules": rules}))

    def create_node_tokens(self, count):
        """Returns a token for each node, with the identities of the node and the service that SimulatedClient.cs registers."""
        def create(number):
            token = {"Policies": [{"Name": "node"}], "NodeIdentities": [{"NodeName": f"client-{number}", "Datacenter": "dc1"}],
                     "ServiceIdentities": [{"ServiceName": f"service-{number // NODES_PER_SERVICE}"}]}
            return until("a token", lambda: self.write("/v1/acl/token", token))["SecretID"]

        self.create_policy("node", NODE_RULES)
        return concurrently(create, range(count))

    def current_leader(self):
        """Waits until the cluster commits a write, and returns its leader."""
        until("a write", lambda: self.write("/v1/kv/ready", b"yes"))
        host = until("a leader", lambda: self.read("/v1/status/leader")).split(":")[0]
        return next(server for server in self.servers if server.host == host)

    def term(self):
        """Returns the Raft term. It waits for a leader first, so that a leader that has just stepped down counts as an election."""
        self.current_leader()
        return max(int(self.read("/v1/agent/self", server)["Stats"]["raft"]["term"]) for server in self.servers)

    def allocated(self, agents):
        """Returns the bytes that the agents have allocated since they started."""
        pages = [agent.call("/v1/agent/metrics?format=prometheus", headers=self._headers) for agent in agents]
        return sum(float(re.search(rb"^go_memstats_alloc_bytes_total (\S+)", page, re.M)[1]) for page in pages)

    def _settings(self, role):
        tokens = {"agent": self.management_token} | ({"master": self.management_token} if role == "server" else {})
        certificate, key = self.key_pair(role)
        return {
            "encrypt": self.gossip_key,
            "ca_file": self.ca_file,
            "cert_file": certificate,
            "key_file": key,
            "verify_incoming_rpc": True,
            "verify_outgoing": True,
            "verify_server_hostname": True,
            "ports": {"https": HTTPS_PORT},
            "connect": {"enabled": True},
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
        } | self._extra_settings

    def _raft_configuration(self):
        return self.read("/v1/operator/raft/configuration")

    def _apply_level(self):
        """Raises the level of another build, which did not get the setting, and reads the result. Consul has no state levels."""
        if self.level and "StateLevel" in self._raft_configuration():
            until(f"state level {self.level}", lambda: self.write(f"/v1/operator/raft/state-level?level={self.level}", b""))
        self.level = self._raft_configuration().get("StateLevel")
