using System.Diagnostics;
using System.Reflection;
using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Checks that ACLs are enforced on every RPC, route and cached response, and measures the overhead.</summary>
[Collection(nameof(Allocations))]
public sealed class GuardTests(ITestOutputHelper output)
{
    /// <summary>Routes that need no token, as in Consul.</summary>
    private static readonly string[] s_open =
    [
        "/", "/v1/agent/connect/ca/roots", "/v1/catalog/datacenters", "/v1/connect/ca/roots", "/v1/coordinate/datacenters",
        "/v1/status/leader", "/v1/status/peers", "/v1/agent/version",
    ];

    private static readonly AclConfig s_deny = new() { Enabled = true, DefaultPolicy = "deny" };

    [Fact]
    public async Task Every_rpc_declares_its_required_permissions()
    {
        // With ACLs enabled, the server fails to start if a service that must authorize its caller ignores the caller.
        await using TestServer server = await TestServer.StartAsync(access: s_deny);
        ServiceMethod[] declared = [.. typeof(KvsMethods).Assembly.GetTypes()
            .Where(static type => type.Namespace == typeof(KvsMethods).Namespace && !type.ContainsGenericParameters)
            .SelectMany(static type => type.GetFields(BindingFlags.Static | BindingFlags.Public))
            .Select(static field => field.GetValue(null)).OfType<ServiceMethod>()];
        Assert.True(declared.Length >= server.Local.Methods.Count);
        Assert.All(declared, static method => Assert.True(method.Permission is { IsDeclared: true, Permissions.Length: > 0 }, method.Name));
        // Only these methods have a token or another credential of their own, which may replace the caller's.
        string[] ownToken =
        [
            "PreparedQuery.Execute", "PreparedQuery.ExecuteRemote", "PeerStream.ExchangeSecret", "PeerStream.SignServer",
            "AutoConfig.InitialConfiguration", "AutoEncrypt.Sign", "AutoRenew.Join",
        ];
        Assert.All(
            declared.Where(method => method.Permission.IsOpen && !ownToken.Contains(method.Name)),
            static method => Assert.Equal((method.Name, "none"), (method.Name, method.Permission.Permissions)));
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("foreign", AccessErrors.NotFound)]
    [InlineData("expired", AccessErrors.NotFound)]
    public async Task No_route_reveals_or_changes_data_without_a_valid_token(string? token, string? rejection)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await new MatrixRequests(agent).FillAsync();
        string? secret = token switch
        {
            "expired" => await agent.SecretAsync("", static each => each with { ExpirationTime = GoTime.From(DateTime.UtcNow.AddSeconds(-1)) }),
            "foreign" => Guid.NewGuid().ToString(),
            _ => null,
        };
        ulong version = agent.Server.Store.Current.Version;
        var wrong = new List<string>();
        foreach (Route route in agent.Routes.Routes.Where(static route => !s_open.Contains(route.Pattern)))
        {
            foreach (string method in route.DeclaresMethods ? route.Allow.Split(',').Skip(1) : ["GET"])
            {
                string target = route.Pattern + (route.IsPrefix ? NameBelow(route.Pattern) : "") + "?enable=true" + QueryFor(route.Pattern);
                string body = method == "GET" ? "" : BodyFor(route.Pattern);
                Reply reply;
                try
                {
                    reply = await agent.SendAsync(method, target, body.Length == 0 ? null : body, secret);
                }
                catch (HttpRequestException ex)
                {
                    wrong.Add($"{method} {target}: {ex.Message}");
                    continue;
                }

                bool isRejected = rejection is null ? ShowsNothing(reply) : reply.Body == rejection || (reply.Status == 403 && reply.Body.Length == 0);
                // Validation errors may be returned to any caller.
                if (!isRejected && reply.Status != 400) wrong.Add($"{method} {target}: {reply.Status} {reply.Body}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.Equal(version, agent.Server.Store.Current.Version);
    }

    [Fact]
    public async Task Cached_response_is_never_served_to_another_token()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await new MatrixRequests(agent).FillAsync();
        string all = await agent.SecretAsync(Grant.Rules("node:read service:read key:read"));
        string some = await agent.SecretAsync(Grant.Rules("node=n1:read service=web:read key=foo/a:read"));
        string[] targets =
        [
            "/v1/catalog/nodes", "/v1/catalog/services", "/v1/catalog/service/web", "/v1/health/service/web", "/v1/health/state/any",
            "/v1/health/node/n1", "/v1/kv/foo/?recurse", "/v1/kv/foo/?keys", "/v1/catalog/node/n1",
        ];
        foreach (string target in targets)
        {
            string open = (await agent.SendAsync("GET", target, null, all)).Body;
            string narrow = (await agent.SendAsync("GET", target, null, some)).Body;
            Assert.NotEqual(open, narrow);
            foreach (string cached in new[] { target, target + (target.Contains('?') ? "&" : "?") + "stale" })
            {
                Assert.Equal(open, (await agent.SendAsync("GET", cached, null, all)).Body);
                Assert.Equal(narrow, (await agent.SendAsync("GET", cached, null, some)).Body);
                Assert.DoesNotContain("web", (await agent.SendAsync("GET", cached, null, null)).Body, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task Key_list_policy_requires_the_list_permission()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(new() { Enabled = true, DefaultPolicy = "deny", EnableKeyListPolicy = true });
        await agent.ManageAsync("PUT", "/v1/kv/foo/a", "v");
        string lists = await agent.SecretAsync(Grant.Rules("key=foo/*:list"));
        string reads = await agent.SecretAsync(Grant.Rules("key=foo/*:read"));
        Assert.Equal(200, (await agent.SendAsync("GET", "/v1/kv/foo/?recurse", null, lists)).Status);
        Assert.Equal(403, (await agent.SendAsync("GET", "/v1/kv/fo?recurse", null, lists)).Status);
        Assert.Equal(403, (await agent.SendAsync("GET", "/v1/kv/foo/?keys", null, reads)).Status);
        Assert.Equal(200, (await agent.SendAsync("GET", "/v1/kv/foo/a", null, reads)).Status);
    }

    [Fact]
    public async Task Transaction_cannot_lie_about_the_service_of_a_check()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await new MatrixRequests(agent).FillAsync();
        string web = await agent.SecretAsync(Grant.Rules("service=web:write"));
        foreach (string verb in new[] { "set", "delete" })
        {
            Reply reply = await agent.SendAsync(
                "PUT", "/v1/txn",
                $$$$"""[{"Check":{"Verb":"{{{{verb}}}}","Check":{"Node":"n1","CheckID":"x","Name":"x","ServiceID":"db1","ServiceName":"web"}}}]""", web);
            Assert.Equal((409, true), (reply.Status, reply.Body.Contains("Permission denied", StringComparison.Ordinal)));
        }

        Reply named = await agent.SendAsync(
            "PUT", "/v1/txn", """[{"Service":{"Verb":"delete","Node":"n1","Service":{"ID":"db1","Service":"web"}}}]""", web);
        Assert.Equal(409, named.Status);
    }

    [Fact]
    public async Task Policy_change_takes_effect_immediately()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await agent.ManageAsync("PUT", "/v1/kv/k", "v");
        string secret = await agent.SecretAsync(Grant.Rules("key:read"));
        Assert.Equal(200, (await agent.SendAsync("GET", "/v1/kv/k", null, secret)).Status);
        AclToken token = agent.Server.Store.Current.AclTokenBySecret(secret, null).Value!;
        AclPolicy policy = agent.Server.Store.Current.AclPolicy(token.Policies![0].Id, null).Value!;
        await agent.ProposeAsync(
            Storage.Commands.CommandType.AclPolicySet,
            new Storage.Commands.AclPolicySetRequest([policy with { Rules = "" }]), Storage.Commands.AclPolicySetRequestCodec.Write);
        Assert.Equal(403, (await agent.SendAsync("GET", "/v1/kv/k", null, secret)).Status);
    }

    [Fact]
    public async Task Key_read_with_a_token_allocates_nothing()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        KeyRequest request = await PrepareKeyReadAsync(agent);
        Func<KeyRequest, ValueTask<RpcResult<KvRow?>>> read = agent.Server.Local.Bind(KvsMethods.Get);
        Allocations.AssertNone(() =>
        {
            for (int i = 0; i < 100; i++)
            {
                ValueTask<RpcResult<KvRow?>> running = read(request);
                Assert.True(running.IsCompletedSuccessfully);
                Assert.NotNull(running.Result.Value);
            }
        });
    }

    [Fact]
    [Trait("Suite", "Long")]
    public async Task Key_read_with_a_token_is_barely_slower_than_a_read_without_ACLs()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        KeyRequest request = await PrepareKeyReadAsync(agent);
        Func<KeyRequest, ValueTask<RpcResult<KvRow?>>> read = agent.Server.Local.Bind(KvsMethods.Get);
        double each = Measure(200_000, () => Take(read(request)));
        await using TestServer open = await TestServer.StartAsync();
        await open.PutAsync("/v1/kv/k", "v");
        Func<KeyRequest, ValueTask<RpcResult<KvRow?>>> readOpen = open.Local.Bind(KvsMethods.Get);
        double without = Measure(200_000, () => Take(readOpen(request)));
        output.WriteLine($"key read: {each:f3} us with a token, {without:f3} us without");
        Assert.True(each - without < 10, $"a key read takes {each} us with a token, {without} without");
    }

    [Fact]
    [Trait("Suite", "Long")]
    public void Long_list_is_filtered_fast()
    {
        CheckServiceNode[] rows = [.. Enumerable.Range(0, 1000).Select(static i =>
            new CheckServiceNode(new Node { Name = $"node-{i}" }, new NodeService { Service = "web" }, []))];
        Authorizer authorizer = TestAuthorizers.Create(Grant.Rules("node=node-*:read node=node-7:deny service=web:read service=db:deny"));
        double each = Measure(2_000, () => Assert.Equal(999, new ReplyFilter(authorizer, NullLogger.Instance).Instances(rows).Count));
        output.WriteLine($"1000 instances: {each:f1} us");
        Assert.True(each < 1_000, $"filtering takes {each} us");
    }

    private static async Task<KeyRequest> PrepareKeyReadAsync(GuardedAgent agent)
    {
        await agent.ManageAsync("PUT", "/v1/kv/k", "v");
        string secret = await agent.SecretAsync(Grant.Rules("key=k:read key=a*:write key=k/*:deny"));
        return new KeyRequest { Key = Encoding.UTF8.GetBytes("k"), Token = secret };
    }

    private static void Take(ValueTask<RpcResult<KvRow?>> running) => Assert.True(running.IsCompletedSuccessfully);

    /// <summary>
    /// Returns the microseconds per run in the fastest of many rounds. Rounds are short, so that one runs undisturbed even on a busy
    /// machine.
    /// </summary>
    private static double Measure(int runs, Action run)
    {
        double least = double.MaxValue;
        for (int round = 0; round < 100; round++)
        {
            long start = Stopwatch.GetTimestamp();
            for (int i = 0; i < runs / 100; i++) run();
            least = Math.Min(least, Stopwatch.GetElapsedTime(start).TotalMicroseconds / (runs / 100));
        }

        return least;
    }

    private static string NameBelow(string pattern) => pattern == "/v1/config/" ? "service-defaults/web" : "web";

    private static string QueryFor(string pattern) => pattern switch
    {
        "/v1/connect/intentions/exact" or "/v1/connect/intentions/check" => "&source=db&destination=web",
        "/v1/connect/intentions/match" => "&by=destination&name=web",
        "/v1/internal/ui/service-topology/" => "&kind=",
        "/v1/internal/ui/exported-services" => "&peer=east",
        _ => "",
    };

    private static string BodyFor(string pattern) => pattern switch
    {
        "/v1/connect/intentions" or "/v1/connect/intentions/" => """{"SourceName":"a","DestinationName":"b","Action":"allow"}""",
        "/v1/connect/intentions/exact" => """{"Action":"deny"}""",
        "/v1/agent/connect/authorize" => """{"Target":"web","ClientCertURI":"spiffe://x/ns/default/dc/dc1/svc/db"}""",
        "/v1/config" => """{"Kind":"service-defaults","Name":"web","Protocol":"grpc"}""",
        "/v1/txn" => """[{"KV":{"Verb":"set","Key":"web","Value":"dg=="}}]""",
        "/v1/catalog/register" => """{"Node":"web","Address":"10.0.0.1","Service":{"Service":"web"}}""",
        "/v1/catalog/deregister" => """{"Node":"n1"}""",
        "/v1/internal/service-virtual-ip" => """{"Service":"web","ManualVIPs":["10.0.0.9"]}""",
        "/v1/session/create" => """{"Node":"s1"}""",
        "/v1/coordinate/update" => """{"Node":"n1","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0}}""",
        "/v1/query" => """{"Name":"web","Service":{"Service":"web"}}""",
        "/v1/operator/keyring" => """{"Key":"MDEyMzQ1Njc4OWFiY2RlZg=="}""",
        "/v1/operator/autopilot/configuration" or "/v1/discovery-chain/" => "{}",
        "/v1/agent/service/register" or "/v1/agent/check/register" => """{"Name":"web","TTL":"1m"}""",
        "/v1/agent/token/" => """{"Token":"x"}""",
        "/v1/agent/check/update/" => """{"Status":"passing"}""",
        _ => "x",
    };

    private static bool ShowsNothing(Reply reply) => reply.Status is 403 or 404 or 409
        || reply.Body.Trim() is "[]" or "{}" or "null" or """{"Node":null,"Services":null}""" or """{"Keys":[],"Next":null}"""
        || reply.Body.Contains("denied", StringComparison.Ordinal) || reply.Body.StartsWith("Unknown ", StringComparison.Ordinal)
        || reply.Body.Contains("lookup: index error", StringComparison.Ordinal);
}
