"""The workloads that run against a secured datacenter, by set and group. A group is one row of the chart."""
import base64, json, random
from . import datacenter as data
from .generators import Dns, Http, Question, Request


def has_length(length):
    return lambda body: len(body) == length


def has_value(value):
    return lambda body: base64.b64decode(body[0]["Value"]) == value


def get(path, expect, **headers):
    return [Request(path, expect, headers={name.replace("_", "-"): value for name, value in headers.items()})]


def put(path, body, expect=lambda body: body is True, team=None):
    return Request(path, expect, "PUT", body, team=team)


def lookup(name, service=None, record_type="A"):
    instances = data.instances(service or name.split(".")[0])
    allowed = {str(data.service(each)["Port"]) if record_type == "SRV" else data.node(each)["Address"] for each in instances}
    return Question(f"{name}.consul", record_type, allowed)


def transaction(number):
    # The running number has eight digits, which makes it valid Base64.
    operations = [{"KV": {"Verb": "set", "Key": f"t/{number}/{key}", "Value": "{n}"}} for key in range(10)]
    return put("/v1/txn", json.dumps(operations), lambda body: len(body["Results"]) == 10)


def node_services(number):
    return Request(f"/v1/catalog/node/n{number}", lambda body: body["Node"]["Node"] == f"n{number}" and len(body["Services"]) >= 3)


KEY, WEB = "/v1/kv/app/1/1", "/v1/health/service/web"
READ_KEY = get(KEY, has_value(data.VALUE))
READ_KEY_AND_CLOSE = get(KEY, has_value(data.VALUE), Connection="close")
WRITE_KEYS = [put(f"/v1/kv/w/{number}", "value {n}") for number in range(1000)]
HEALTH_100 = get(f"{WEB}?passing", has_length(100))
HEALTH_15 = get("/v1/health/service/svc107?passing", has_length(15))
REGISTRATION = json.dumps({"Node": "n999", "Address": "10.0.3.249", "SkipNodeUpdate": True,
                           "Service": {"ID": "x", "Service": "churn", "Meta": {"v": "{n}"}}})

PRODUCTION = {
    "KV reads": {
        "key": Http("read a key", READ_KEY),
        "key-one-connection": Http("read a key, one connection", READ_KEY, connections=1),
        "key-https": Http("read a key, HTTPS to the leader", READ_KEY, tls=True),
        "key-200KB": Http("read a 200 KB value", get("/v1/kv/big", has_value(data.LARGE_VALUE))),
        "prefix-50": Http("read a prefix of 50 keys", get("/v1/kv/app/7/?recurse", has_length(50))),
        "keys-10000": Http("list 10,000 key names", get("/v1/kv/app/?keys", has_length(10_000)), connections=8),
    },
    "New connections": {
        "key-new-connection": Http("read a key on a new connection", READ_KEY_AND_CLOSE, connections=8),
        "key-new-https": Http("read a key on a new TLS connection to the leader", READ_KEY_AND_CLOSE, connections=8, tls=True),
    },
    "Writes and heartbeats": {
        "put": Http("write a key", WRITE_KEYS),
        "put-one-connection": Http("write a key, one connection", WRITE_KEYS, connections=1),
        "put-https": Http("write a key, HTTPS to the leader", WRITE_KEYS, tls=True),
        "txn-10": Http("write 10 keys in a transaction", [transaction(number) for number in range(1000)]),
        "renew": Http("renew a session", [put("/v1/session/renew/{session}", "", has_length(1))]),
        "ttl-pass": Http("pass a TTL check", [put("/v1/agent/check/pass/service:local", "", has_length(0))]),
        "register": Http("register an instance", [put("/v1/catalog/register", REGISTRATION)]),
    },
    "Catalog and health": {
        "health-100": Http("health of 100 instances", HEALTH_100),
        "health-15": Http("health of 15 instances", HEALTH_15),
        "health-gzip": Http("health of 100 instances, gzip", get(f"{WEB}?passing", has_length(100), Accept_Encoding="gzip")),
        "health-cached": Http("health of 100 instances, `?cached`", get(f"{WEB}?passing&cached", has_length(100))),
        "health-filter": Http("health of 100 instances, filtered to 33", get(f"{WEB}?filter=Service.Meta.v%3D%3D%221%22", has_length(33))),
        "health-https": Http("health of 100 instances, HTTPS to the leader", HEALTH_100, tls=True),
        "state-any": Http("list 3,000 checks", get("/v1/health/state/any", lambda body: len(body) >= 3000), connections=8),
        "nodes": Http("list 1,000 nodes", get("/v1/catalog/nodes", lambda body: len(body) >= 1000), connections=8),
        "services": Http("list 200 services", get("/v1/catalog/services", lambda body: len(body) >= 200)),
        "catalog-service": Http("list 100 instances", get("/v1/catalog/service/web", has_length(100))),
        "node": Http("list a node's services", [node_services(number) for number in range(data.NODES)]),
        "query": Http("prepared query, 100 instances", get("/v1/query/near-web/execute", lambda body: len(body["Nodes"]) == 100)),
    },
    "Agent, ACLs, intentions": {
        "intention": Http("check an intention",
                          get("/v1/connect/intentions/check?source=svc3&destination=web", lambda body: body["Allowed"])),
        "token-self": Http("read the request's token", get("/v1/acl/token/self", lambda body: body["Policies"][0]["Name"] == "app")),
        "agent-self": Http("read the agent's configuration", get("/v1/agent/self", lambda body: body["Config"]["Datacenter"] == "dc1")),
        "agent-services": Http("list the agent's services", get("/v1/agent/services", lambda body: "local" in body)),
        "leader": Http("read the leader's address", get("/v1/status/leader", lambda body: body.endswith(":8300"))),
    },
    "DNS": {
        "dns-100": Dns("DNS: service with 100 instances", [lookup("web.service")]),
        "dns-srv-15": Dns("DNS: SRV records of 15 instances", [lookup("svc107.service", record_type="SRV")]),
        "dns-node": Dns("DNS: node", [Question("n5.node.consul", "A", {data.node(5)["Address"]})]),
        "dns-query": Dns("DNS: prepared query, 100 instances", [lookup("near-web.query", "web")]),
    },
}


def mixed(create):
    """Returns a fixed random sequence of requests, each created from a team and the number of a service or prefix that it may read."""
    pairs = [(team, number) for team in range(data.TEAMS) for number in range(data.SERVICES) if number != data.hidden_from(team)]
    random.Random(1).shuffle(pairs)
    return [create(team, number) for team, number in pairs[:10_000]]


def team_key(team, prefix):
    key = f"app/{prefix}/{team % data.KEYS_PER_PREFIX}"
    return Request(f"/v1/kv/{key}", lambda body: body[0]["Key"] == key, team=team)


def team_health(team, number):
    name = f"svc{number}"
    return Request(f"/v1/health/service/{name}?passing",
                   lambda body: sorted(entry["Service"]["Port"] - 8000 for entry in body) == data.instances(name), team=team)


def team_list(path, names):
    """Returns the requests for a list of everything, from which each team's hidden service must be missing."""
    def create(team, number):
        return Request(path, lambda body: f"svc{number}" in names(body) and f"svc{data.hidden_from(team)}" not in names(body), team=team)
    return mixed(create)


VARIED = {
    "Varied and changing": {
        "varied-key": Http("read one of 10,000 keys", mixed(team_key)),
        "varied-prefix-50": Http("read one of 200 prefixes of 50 keys",
                                 mixed(lambda team, prefix: Request(f"/v1/kv/app/{prefix}/?recurse", has_length(50), team=team))),
        "varied-put": Http("write a key", mixed(lambda team, key: put(f"/v1/kv/team/{team}/{key % 10}", "value {n}", team=team))),
        "varied-health-100": Http("health of 100 instances", mixed(lambda team, _: Request(f"{WEB}?passing", has_length(100), team=team))),
        "varied-health-15": Http("health of one of 200 services", mixed(team_health)),
        "varied-state-any": Http("list 3,000 checks",
                                 team_list("/v1/health/state/any", lambda body: {check["ServiceName"] for check in body}), connections=8),
        "varied-nodes": Http("list 1,000 nodes",
                             mixed(lambda team, _: Request("/v1/catalog/nodes", lambda body: len(body) >= 1000, team=team)), connections=8),
        "varied-services": Http("list 200 services", team_list("/v1/catalog/services", set)),
        "varied-dns-100": Dns("DNS: service with 100 instances", [lookup("web.service")]),
        "varied-dns-15": Dns("DNS: one of 200 services", [lookup(f"svc{number}.service") for number in range(data.SERVICES)]),
        "varied-dns-query": Dns("DNS: prepared query, 100 instances", [lookup("near-web.query", "web")]),
    },
}

# In the order in which they run. The varied set is last because it changes the data.
SETS = {"production": PRODUCTION, "varied": VARIED}
NAMES = [name for groups in SETS.values() for workloads in groups.values() for name in workloads]
