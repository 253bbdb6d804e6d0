using System.Text.Json;
using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>
/// Builds each request of the recorded permission matrix. Requests that are not listed here are sent as written. If a request consumes a
/// resource, the resource is recreated each time.
/// </summary>
internal sealed class MatrixRequests(GuardedAgent agent)
{
    private const string Coord = """{"Vec":[0,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}""";

    /// <summary>The existing config entries, keyed by their names in the matrix.</summary>
    private static readonly Dictionary<string, string> s_entries = new()
    {
        ["proxy-defaults"] = """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""",
        ["service-defaults"] = """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""",
        ["mesh"] = """{"Kind":"mesh"}""",
        ["service-router (refers to db)"] =
            """{"Kind":"service-router","Name":"web","Routes":[{"Match":{"HTTP":{"PathPrefix":"/db"}},"Destination":{"Service":"db"}}]}""",
        ["service-splitter"] = """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":100}]}""",
        ["service-resolver"] = """{"Kind":"service-resolver","Name":"web"}""",
        ["ingress-gateway"] =
            """{"Kind":"ingress-gateway","Name":"igw","Listeners":[{"Port":8080,"Protocol":"http","Services":[{"Name":"web"}]}]}""",
        ["terminating-gateway"] = """{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"db"}]}""",
        ["service-intentions"] = """{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"db","Action":"allow"}]}""",
    };

    private int _made;
    private string _session = "";
    private string _named = "";
    private string _unnamed = "";

    /// <summary>Creates the part of the recorded server's state that the requests depend on.</summary>
    public async Task FillAsync()
    {
        await Put("/v1/kv/foo/a", "v");
        await Put("/v1/kv/foo/b", "v");
        await Put("/v1/catalog/register", """{"Node":"s1","Address":"127.0.0.1","Service":{"Service":"consul"},"Check":{"CheckID":"serfHealth","Status":"passing"}}""");
        await Put("/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"web"},"Checks":[{"CheckID":"nodechk","Name":"nodechk"}]}""");
        await Put("/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.1","Service":{"ID":"db1","Service":"db"}}""");
        await Put("/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.1","Check":{"CheckID":"cs","Name":"cs","ServiceID":"web"}}""");
        await Put("/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.1","Check":{"CheckID":"cd","Name":"cd","ServiceID":"db1"}}""");
        await Put("/v1/catalog/register", """{"Node":"n2","Address":"10.0.0.2","Service":{"Service":"web","Connect":{"Native":true}}}""");
        await Put("/v1/catalog/register", """{"Node":"n2","Address":"10.0.0.2","Service":{"Kind":"ingress-gateway","Service":"igw","Port":8080}}""");
        await Put("/v1/coordinate/update", $$$$"""{"Node":"n1","Coord":{{{{Coord}}}}}""");
        await agent.Server.Coordinates.FlushAsync();
        await Put("/v1/operator/autopilot/configuration", """{"CleanupDeadServers":true}""");
        agent.Server.Autopilot.State = AutopilotState.None with { FirstUpdateAt = TimeSpan.Zero, Healthy = true };
        await Put("/v1/agent/service/register", """{"Name":"loc","Port":7,"Check":{"CheckID":"locttl","TTL":"10m"}}""");
        await Put("/v1/agent/check/register", """{"Name":"nodettl","TTL":"10m","Status":"passing"}""");
        await agent.Server.MigrateIntentionsAsync();
        foreach (string entry in s_entries.Values) await Put("/v1/config", entry);
        var request = new FederationStateRequest { Op = FederationStateRequest.Upsert, State = new FederationState { Datacenter = "dc1" } };
        await agent.ProposeAsync(CommandType.FederationState, request, FederationStateRequestCodec.Write);
        _session = await MakeSession();
        _named = await Make("POST", "/v1/query", $$$$"""{"Name":"myq","Token":"{{{{agent.Manager}}}}","Service":{"Service":"web"}}""");
        await Make("POST", "/v1/query", """{"Name":"plainq","Service":{"Service":"web"}}""");
        _unnamed = await Make("POST", "/v1/query", $$$$"""{"Session":"{{{{_session}}}}","Token":"{{{{agent.Manager}}}}","Service":{"Service":"web"}}""");
        var fired = new ConsulEventPayload(Guid.NewGuid().ToString(), "deploy", "x"u8.ToArray(), "", "", "");
        agent.Events.Take(new UserPoolEvent(2, "deploy", fired.Encode(), CanCoalesce: false));
    }

    /// <summary>Configures the CA, which discovery chains require.</summary>
    public Task StartCaAsync()
    {
        var ca = new CAConfiguration { Provider = "consul", ClusterId = Guid.NewGuid().ToString() };
        return agent.ProposeAsync(
            CommandType.ConnectCa, new CARequest { Op = CARequest.SetConfig, Configuration = ca }, CARequestCodec.Write);
    }

    public async Task<(string Target, string? Body)> PrepareAsync(string method, string request)
    {
        string target = request.Split("  ")[0];
        if (method == "PUT" && target == "/v1/config") return (target, s_entries[request.Split("  ")[1]]);
        return (method + " " + request) switch
        {
            "PUT /v1/kv/foo/a" => (target, "v"),
            "DELETE /v1/kv/tmp" => (target, await After(Put("/v1/kv/tmp", "v"))),
            "PUT /v1/txn  kv set" => Txn("KV", """{"Verb":"set","Key":"foo/a","Value":"dg=="}"""),
            "PUT /v1/txn  kv get" => Txn("KV", """{"Verb":"get","Key":"foo/a"}"""),
            "PUT /v1/txn  kv get-tree" => Txn("KV", """{"Verb":"get-tree","Key":"foo/"}"""),
            "PUT /v1/txn  kv check-index" => Txn("KV", """{"Verb":"check-index","Key":"foo/a","Index":1}"""),
            "PUT /v1/txn  kv check-not-exists" => Txn("KV", """{"Verb":"check-not-exists","Key":"nope"}"""),
            "PUT /v1/txn  kv check-session" => Txn("KV", $$$$"""{"Verb":"check-session","Key":"foo/a","Session":"{{{{_session}}}}"}"""),
            "PUT /v1/txn  kv delete-tree" => Txn("KV", """{"Verb":"delete-tree","Key":"tmp/"}"""),
            "PUT /v1/txn  node get" => Txn("Node", """{"Verb":"get","Node":{"Node":"n1"}}"""),
            "PUT /v1/txn  node set" => Txn("Node", """{"Verb":"set","Node":{"Node":"n7","Address":"10.0.0.7"}}"""),
            "PUT /v1/txn  service get" => Txn("Service", """{"Verb":"get","Node":"n1","Service":{"ID":"web"}}"""),
            "PUT /v1/txn  service set" => Txn("Service", """{"Verb":"set","Node":"n1","Service":{"ID":"t","Service":"t"}}"""),
            "PUT /v1/txn  check get" => Txn("Check", """{"Verb":"get","Check":{"Node":"n1","CheckID":"nodechk"}}"""),
            "PUT /v1/txn  check set (node)" => Txn("Check", """{"Verb":"set","Check":{"Node":"n1","CheckID":"tc","Name":"tc"}}"""),
            "PUT /v1/txn  check set (service)" =>
                Txn("Check", """{"Verb":"set","Check":{"Node":"n1","CheckID":"tc2","Name":"tc2","ServiceID":"web","ServiceName":"web"}}"""),
            "PUT /v1/txn  check set (service, ServiceName left out)" =>
                Txn("Check", """{"Verb":"set","Check":{"Node":"n1","CheckID":"tc2","Name":"tc2","ServiceID":"web"}}"""),
            "PUT /v1/catalog/register  new node" => (target, $$$$"""{"Node":"new{{{{++_made}}}}","Address":"10.0.0.9"}"""),
            "PUT /v1/catalog/register  service on known node, node part unchanged" =>
                (target, """{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"web"}}"""),
            "PUT /v1/catalog/register  service on new node" =>
                (target, $$$$"""{"Node":"new{{{{++_made}}}}","Address":"10.0.0.9","Service":{"Service":"s9"}}"""),
            "PUT /v1/catalog/register  node check" => (target, """{"Node":"n1","Address":"10.0.0.1","Check":{"CheckID":"cc","Name":"cc"}}"""),
            "PUT /v1/catalog/register  check of another service" =>
                (target, """{"Node":"n1","Address":"10.0.0.1","Check":{"CheckID":"cs","Name":"cs","ServiceID":"web"}}"""),
            "PUT /v1/catalog/register  connect-proxy" => (target,
                """{"Node":"n1","Address":"10.0.0.1","Service":{"Kind":"connect-proxy","Service":"px","Port":1,"Proxy":{"DestinationServiceName":"web"}}}"""),
            "PUT /v1/catalog/register  service 'consul' on known node" =>
                (target, """{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"consul"}}"""),
            "PUT /v1/catalog/deregister  node" =>
                (target, await After(Put("/v1/catalog/register", """{"Node":"gone","Address":"10.0.0.9"}"""), """{"Node":"gone"}""")),
            "PUT /v1/catalog/deregister  service" => (target, await After(
                Put("/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"gone"}}"""),
                """{"Node":"n1","ServiceID":"gone"}""")),
            "PUT /v1/catalog/deregister  service check" => (target, await After(
                Put("/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.1","Check":{"CheckID":"gone","Name":"gone","ServiceID":"web"}}"""),
                """{"Node":"n1","CheckID":"gone"}""")),
            "PUT /v1/catalog/deregister  unknown service" => (target, """{"Node":"n1","ServiceID":"nope"}"""),
            "PUT /v1/catalog/deregister  unknown check" => (target, """{"Node":"n1","CheckID":"nope"}"""),
            "DELETE /v1/config/service-defaults/tmp" => (target, await After(Put("/v1/config", """{"Kind":"service-defaults","Name":"tmp"}"""))),
            "POST /v1/discovery-chain/web" => (target, "{}"),
            "PUT /v1/session/create" => (target, """{"Node":"s1"}"""),
            "PUT /v1/session/destroy/:id" or "PUT /v1/session/renew/:id" => (target.Replace(":id", await MakeSession()), null),
            "PUT /v1/session/destroy/<unknown uuid>" => ("/v1/session/destroy/" + Guid.NewGuid(), null),
            "GET /v1/session/info/:id" => (target.Replace(":id", _session), null),
            "PUT /v1/event/fire/deploy" => (target, "x"),
            "POST /v1/query  named" => (target, $$$$"""{"Name":"q{{{{++_made}}}}","Service":{"Service":"web"}}"""),
            "POST /v1/query  unnamed" => (target, $$$$"""{"Session":"{{{{_session}}}}","Service":{"Service":"web"}}"""),
            "POST /v1/query  template with empty name" => (target, """{"Template":{"Type":"name_prefix_match"},"Service":{"Service":"web"}}"""),
            "GET /v1/query/:id  named" => (target.Replace(":id", _named), null),
            "GET /v1/query/:id  unnamed" => (target.Replace(":id", _unnamed), null),
            "PUT /v1/query/:id" => (target.Replace(":id", await MakeQuery()), $$$$"""{"Name":"q{{{{++_made}}}}","Service":{"Service":"web"}}"""),
            "DELETE /v1/query/:id" => (target.Replace(":id", await MakeQuery()), null),
            "PUT /v1/coordinate/update" => (target, $$$$"""{"Node":"n1","Coord":{{{{Coord}}}}}"""),
            "POST /v1/operator/keyring" or "PUT /v1/operator/keyring" or "DELETE /v1/operator/keyring" =>
                (target, """{"Key":"MDEyMzQ1Njc4OWFiY2RlZg=="}"""),
            "PUT /v1/operator/autopilot/configuration" => (target, """{"CleanupDeadServers":true}"""),
            "PUT /v1/snapshot  (body not an archive)" => (target, "x"),
            _ => await PrepareMeshAsync(method, request, target),
        };
    }

    private async Task<(string Target, string? Body)> PrepareMeshAsync(string method, string request, string target) =>
        (method + " " + request) switch
        {
            "POST /v1/agent/connect/authorize" => (target, """{"Target":"web","ClientCertURI":"spiffe://x/ns/default/dc/dc1/svc/db"}"""),
            "POST /v1/connect/intentions" => (target, Intention(++_made)),
            "PUT /v1/connect/intentions/:id" => (target.Replace(":id", await MakeIntention()), Intention(_made)),
            "GET /v1/connect/intentions/:id" or "DELETE /v1/connect/intentions/:id" => (target.Replace(":id", await MakeIntention()), null),
            "PUT /v1/connect/intentions/exact?source=tmp&destination=web" => (target, """{"Action":"allow"}"""),
            "DELETE /v1/connect/intentions/exact?source=tmp&destination=web" => (target, await After(Put(target, """{"Action":"allow"}"""))),
            _ => await PrepareLocalAsync(method, request, target),
        };

    private async Task<(string Target, string? Body)> PrepareLocalAsync(string method, string request, string target) =>
        (method + " " + request) switch
        {
            "PUT /v1/agent/join/127.0.170.1" => ($"/v1/agent/join/127.0.0.1:{agent.Api.Lan.Local.Port}", null),
            "PUT /v1/agent/token/agent_master" => (target, """{"Token":"x"}"""),
            "PUT /v1/agent/service/register" => (target, """{"Name":"tmp"}"""),
            "PUT /v1/agent/service/deregister/:id" =>
                (target.Replace(":id", "tmp"), await After(Put("/v1/agent/service/register", """{"Name":"tmp"}"""))),
            "PUT /v1/agent/check/register  node check" => (target, """{"Name":"nc","TTL":"10m"}"""),
            "PUT /v1/agent/check/register  service check" => (target, """{"Name":"sc","TTL":"10m","ServiceID":"loc"}"""),
            "PUT /v1/agent/check/deregister/:id  node check" =>
                (target.Replace(":id", "gone"), await After(Put("/v1/agent/check/register", """{"Name":"gone","TTL":"10m"}"""))),
            "PUT /v1/agent/check/deregister/:id  service check" => (target.Replace(":id", "gone2"), await After(
                Put("/v1/agent/check/register", """{"Name":"gone2","TTL":"10m","ServiceID":"loc"}"""))),
            "PUT /v1/agent/check/update/nodettl" => (target, """{"Status":"passing"}"""),
            _ => (target, null),
        };

    private static (string Target, string? Body) Txn(string kind, string operation) => ("/v1/txn", $$$$"""[{"{{{{kind}}}}":{{{{operation}}}}}]""");

    private Task<string> Put(string target, string body) => agent.ManageAsync("PUT", target, body);

    private static async Task<string?> After(Task<string> prepared, string? body = null)
    {
        await prepared;
        return body;
    }

    private Task<string> MakeSession() => Make("PUT", "/v1/session/create", """{"Node":"s1"}""");

    private static string Intention(int number) => $$"""{"SourceName":"s{{number}}","DestinationName":"old","Action":"allow"}""";

    private Task<string> MakeIntention() => Make("POST", "/v1/connect/intentions", Intention(++_made));

    private Task<string> MakeQuery() => Make("POST", "/v1/query", $$$$"""{"Name":"a{{{{++_made}}}}","Service":{"Service":"web"}}""");

    private async Task<string> Make(string method, string target, string body) =>
        JsonElement.Parse(await agent.ManageAsync(method, target, body)).GetProperty("ID").GetString()!;
}
