using System.Security.Cryptography;
using System.Text.Json;
using Consul.Fast.Cluster.Tests.Faults;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Writes of all kinds. They use few names, so that they often replace, rename, move and delete each other's rows.</summary>
internal sealed class RandomWrites(Api api, Random random)
{
    private const string Accessor = "00000000-0000-0000-0000-0000000000aa", Secret = "00000000-0000-0000-0000-0000000000bb";

    private static readonly string[] s_nodeIds = ["a1000000-0000-0000-0000-000000000000", "b2000000-0000-0000-0000-000000000000"];
    private static readonly string s_publicKey = CreatePublicKey();

    /// <summary>The names and IDs that the writes use, by kind.</summary>
    public Dictionary<string, string[]> Values { get; } = new()
    {
        ["key"] = ["a/b/", "a/b/1", "a/2"],
        ["prefix"] = ["a/", "a/b/"],
        ["node"] = ["n1", "n2"],
        ["nodeOrId"] = ["n1", "a1"],
        ["service"] = ["web", "db"],
        ["gateway"] = ["ingress", "terminating"],
        ["state"] = ["any", "critical"],
        ["kind"] = ["service-defaults", "service-resolver"],
        ["name"] = ["x", "y"],
        ["datacenter"] = ["dc-west"],
        ["accessor"] = [Accessor],
        ["secret"] = [Secret],
    };

    /// <summary>Creates the objects whose IDs the server chooses.</summary>
    public async Task PrepareAsync()
    {
        await SendAsync("PUT", "catalog/register", new { Node = "stable", Address = "10.9.0.9" });
        await SendAsync("PUT", "operator/kv-history/a/", new { });
        await SendAsync("PUT", "acl/auth-method", CreateAuthMethod("stable"));
        Values["session"] = [await CreateAsync("PUT", "session/create", CreateSession("stable"))];
        Values["query"] = [await CreateAsync("POST", "query", CreateQuery())];
        Values["policy"] = [await CreateAsync("PUT", "acl/policy", new { Name = "x" }), await CreateAsync("PUT", "acl/policy", new { Name = "p" })];
        Values["role"] = [await CreateAsync("PUT", "acl/role", CreateRole("x")), await CreateAsync("PUT", "acl/role", CreateRole("r"))];
        Values["rule"] = [await CreateAsync("PUT", "acl/binding-rule", CreateRule())];
    }

    /// <summary>Sends one write, which may be rejected, and returns its description.</summary>
    public async Task<string> WriteAsync()
    {
        (string method, string path, object? body) = random.Next(10) switch
        {
            < 5 => ChooseCatalogWrite(),
            5 => ChooseKeyWrite(),
            6 or 7 => ChooseMeshWrite(),
            8 => ChooseAclWrite(),
            _ => ChooseOtherWrite(),
        };
        AgentResponse response = await api.Send(new HttpMethod(method), "/v1/" + path, JsonSerializer.SerializeToUtf8Bytes(body));
        return $"{method} {path} {JsonSerializer.Serialize(body)}: {response.Status}";
    }

    private static string CreatePublicKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return key.ExportSubjectPublicKeyInfoPem();
    }

    private static object CreateSession(string node) => new { Node = node, NodeChecks = Array.Empty<string>(), LockDelay = "0s" };

    private string Pick(string kind) => random.Pick(Values[kind]);

    private string Choose(params string[] values) => random.Pick(values);

    private (string, string, object?) ChooseCatalogWrite()
    {
        string node = Pick("node"), id = Choose("1", "2", "3");
        return random.Next(14) switch
        {
            < 6 => ("PUT", "catalog/register", new { Node = node, Address = "10.9.0.1", SkipNodeUpdate = true, Service = CreateService(id) }),
            < 9 => ("PUT", "catalog/register", new
            {
                Node = node,
                SkipNodeUpdate = true,
                Check = new { CheckID = Choose("c", "d"), ServiceID = Choose(id, id, ""), Status = Choose("passing", "critical") },
            }),
            < 11 => ("PUT", "catalog/register", new
            {
                Node = node,
                ID = Choose(s_nodeIds[node == "n1" ? 0 : 1], s_nodeIds[node == "n1" ? 0 : 1], s_nodeIds[0]),
                Address = Choose("10.9.0.1", "10.9.0.2"),
                NodeMeta = new { rack = Choose("a", "b") },
            }),
            11 => ("PUT", "catalog/deregister", new { Node = node, CheckID = Choose("c", "d") }),
            _ => ("PUT", "catalog/deregister", new { Node = node, ServiceID = Choose(id, id, id, "") }),
        };
    }

    private object CreateService(string id)
    {
        int port = random.Next(1, 3);
        string gateway = Choose("ingress", "terminating", "mesh");
        return random.Next(10) switch
        {
            < 5 => new { ID = id, Service = Pick("service"), Port = port, Tags = new[] { Choose("a", "b") }, Connect = new { Native = port == 2 } },
            < 8 => new
            {
                ID = id,
                Kind = "connect-proxy",
                Service = Choose("proxy", "other-proxy"),
                Port = port,
                Proxy = new
                {
                    DestinationServiceName = Pick("service"),
                    Mode = Choose("", "transparent"),
                    Upstreams = new[] { new { DestinationName = Pick("service"), LocalBindPort = 9000 } },
                },
            },
            _ => new { ID = id, Kind = $"{gateway}-gateway", Service = gateway, Port = port },
        };
    }

    private (string, string, object?) ChooseKeyWrite() => random.Next(10) switch
    {
        < 5 => ("PUT", $"kv/{Pick("key")}{Choose("", "", $"?acquire={Pick("session")}")}", random.Next(3)),
        < 7 => ("DELETE", $"kv/{Pick("key")}", null),
        _ => ("DELETE", $"kv/{Choose("", "a", "a/", "a/b/")}?recurse", null),
    };

    private (string, string, object?) ChooseMeshWrite()
    {
        string service = Pick("service");
        object[] linked = [new { Name = Choose(service, service, "*") }];
        string protocol = Choose("tcp", "http", "http");
        return random.Next(11) switch
        {
            0 => ("PUT", "config", new { Kind = "proxy-defaults", Name = "global", Config = new { protocol } }),
            1 => ("PUT", "config", new { Kind = "service-defaults", Name = service, Protocol = protocol }),
            2 => ("PUT", "config", new { Kind = "service-resolver", Name = service, ConnectTimeout = Choose("1s", "2s") }),
            3 or 4 => ("PUT", "config", new { Kind = "terminating-gateway", Name = "terminating", Services = linked }),
            5 or 6 => ("PUT", "config", new
            {
                Kind = "ingress-gateway",
                Name = "ingress",
                Listeners = new[] { new { Port = 8080, Protocol = protocol, Services = linked } },
            }),
            7 => ("PUT", $"connect/intentions/exact?source={Choose("web", "*")}&destination={service}", new { Action = Choose("allow", "deny") }),
            8 => ("PUT", "config", new
            {
                Kind = "exported-services",
                Name = "default",
                Services = new[] { new { Name = Choose(service, "*"), Consumers = new[] { new { Peer = Pick("name") } } } },
            }),
            9 => ("DELETE", $"config/{Choose("service-intentions", "service-defaults", "service-resolver")}/{service}", null),
            _ => ("DELETE", "config/" + Choose("ingress-gateway/ingress", "terminating-gateway/terminating", "proxy-defaults/global"), null),
        };
    }

    private (string, string, object?) ChooseAclWrite() => random.Next(13) switch
    {
        < 3 => ("PUT", $"acl/policy/{Pick("policy")}", new { Name = Choose("x", "y", "p") }),
        < 5 => ("PUT", $"acl/role/{Pick("role")}", CreateRole(Choose("x", "y", "r"))),
        < 9 => ("PUT", Choose("acl/token", $"acl/token/{Accessor}"), new
        {
            AccessorID = Accessor,
            SecretID = Secret,
            Policies = new[] { new { ID = Pick("policy") } },
            Roles = new[] { new { ID = Pick("role") } },
        }),
        9 => ("PUT", "acl/auth-method", CreateAuthMethod(Pick("name"))),
        10 => ("PUT", $"acl/binding-rule/{Pick("rule")}", CreateRule()),
        _ => ("DELETE", "acl/" + Choose($"policy/{Values["policy"][1]}", $"role/{Values["role"][1]}", $"token/{Accessor}", "auth-method/x"), null),
    };

    private (string, string, object?) ChooseOtherWrite() => random.Next(9) switch
    {
        < 2 => ("PUT", "session/create", CreateSession(Pick("node"))),
        2 => ("PUT", $"session/destroy/{Pick("session")}", null),
        3 => ("PUT", $"query/{Pick("query")}", CreateQuery()),
        4 => ("PUT", "coordinate/update", new { Node = Pick("node"), Coord = new { Vec = new double[8], Error = random.NextDouble(), Height = 1 } }),
        5 => ("PUT", "operator/kv-history/a/", new { MaxVersions = random.Next(1, 4) }),
        6 or 7 => ("POST", "peering/token", new { PeerName = Pick("name") }),
        _ => ("DELETE", $"peering/{Pick("name")}", null),
    };

    private object CreateQuery() => new { Session = Pick("session"), Service = new { Service = Pick("service") } };

    private object CreateRole(string name) => new { Name = name, Policies = new[] { new { ID = Pick("policy") } } };

    private object CreateRule() => new { AuthMethod = "stable", BindType = "service", BindName = Pick("service") };

    private object CreateAuthMethod(string name) =>
        new { Name = name, Type = "jwt", Description = Choose("a", "b"), Config = new { JWTValidationPubKeys = new[] { s_publicKey } } };

    private async Task<AgentResponse> SendAsync(string method, string path, object body) =>
        (await api.Send(new HttpMethod(method), "/v1/" + path, JsonSerializer.SerializeToUtf8Bytes(body))).Expect(200);

    private async Task<string> CreateAsync(string method, string path, object body) =>
        (await SendAsync(method, path, body)).Json.GetProperty("ID").GetString()!;
}
