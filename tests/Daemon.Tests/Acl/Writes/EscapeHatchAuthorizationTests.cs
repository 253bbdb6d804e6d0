using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl.Writes;

public sealed partial class EscapeHatchAuthorizationTests
{
    private const string Team = """
        node_prefix "" { policy = "write" }
        service_prefix "web" { policy = "write" }
        """;

    private const string Proxy = """ "Kind":"connect-proxy","Port":21000,"Proxy":{"DestinationServiceName":"web",""";
    private const string Catalog = """{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"web-proxy",""" + Proxy;
    private const string Defaults = """{"Kind":"service-defaults","Name":"web",""";
    private const string Tracing = """ "Config":{"envoy_tracing_json":"{}"}""";
    private const string Lua = """ "EnvoyExtensions":[{"Name":"builtin/lua","Arguments":{"Listener":"inbound","Script":"one"}}]""";
    private const string Upstream = """ "Upstreams":[{"DestinationName":"db","LocalBindPort":1,"Config":{"EnvoyClusterJSON":"{}"}}]""";

    private static readonly AclConfig s_default = new() { Enabled = true, DefaultPolicy = "deny" };
    private static readonly AclConfig s_lenient = s_default with { RestrictEscapeHatches = false };
    private static readonly AclConfig s_restricted = s_default with { RestrictEscapeHatches = true };

    [Theory]
    [InlineData("agent/service/register", """{"Name":"web-proxy",""" + Proxy + Tracing + "}}")]
    [InlineData("agent/service/register", """{"Name":"web-proxy",""" + Proxy + """ "Config":{"Envoy_Bootstrap_JSON__tpl":"x"}}}""")]
    [InlineData("agent/service/register", """{"Name":"web","Port":1,"Connect":{"SidecarService":{"Port":21000,"Proxy":{""" + Upstream + "}}}}")]
    [InlineData("agent/service/register", """{"Name":"web-gateway","Kind":"mesh-gateway","Port":1,"Proxy":{""" + Tracing + "}}", true)]
    [InlineData("catalog/register", Catalog + Tracing + "}}}")]
    [InlineData("agent/service/register", """{"Name":"web-proxy",""" + Proxy + Lua + "}}")]
    [InlineData("catalog/register", Catalog + Lua + "}}}")]
    [InlineData("txn", """[{"Service":{"Verb":"set","Node":"n1","Service":{"Service":"web-proxy",""" + Proxy + Lua + "}}}}]")]
    [InlineData("catalog/register", Catalog + Upstream + "}}}")]
    [InlineData("txn", """[{"Service":{"Verb":"set","Node":"n1","Service":{"Service":"web-proxy",""" + Proxy + Tracing + "}}}}]")]
    [InlineData("config", Defaults + """ "UpstreamConfig":{"Defaults":{"EnvoyListenerJSON":"{}"}}}""")]
    [InlineData("config", Defaults + """ "UpstreamConfig":{"Overrides":[{"Name":"db","EnvoyClusterJSON":"{}"}]}}""")]
    [InlineData("config", Defaults + """ "EnvoyExtensions":[{"Name":"builtin/lua","Arguments":{"ProxyType":"connect-proxy","Listener":"inbound","Script":"-"}}]}""")]
    public async Task Only_an_unchanged_one_needs_no_mesh_write_by_default(string route, string body, bool isGateway = false)
    {
        string rules = isGateway ? Team + "\nservice_prefix \"\" { policy = \"read\" }" : Team;
        await using GuardedAgent lenient = await GuardedAgent.StartAsync(s_lenient);
        Assert.Equal(200, (await WriteAsync(lenient, rules, body)).Status);
        string changed = body.Replace("\"{}\"", "\"{ }\"").Replace("\"x\"", "\"y\"").Replace("\"one\"", "\"two\"").Replace("\"-\"", "\"--\"");
        foreach (AclConfig acl in new[] { s_default, s_restricted })
        {
            await using GuardedAgent agent = await GuardedAgent.StartAsync(acl);
            AssertDenied(await WriteAsync(agent, rules, body));
            Assert.Equal(200, (await WriteAsync(agent, rules + "\nmesh = \"write\"", body)).Status);
            AssertDenied(await WriteAsync(agent, rules, changed));
            Assert.Equal(acl == s_default, (await WriteAsync(agent, rules, body)).Status == 200);
        }

        async Task<Reply> WriteAsync(GuardedAgent agent, string rules, string body) =>
            await agent.SendAsync("PUT", "/v1/" + route, body, await agent.SecretAsync(rules));

        void AssertDenied(Reply reply)
        {
            Assert.Contains("Permission denied", reply.Body, StringComparison.Ordinal);
            if (route != "txn") Assert.Contains("mesh:write", reply.Body + reply.Header("X-Consul-Denied"), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task Sync_of_an_agent_is_denied_only_by_the_setting(bool? setting, bool isAllowed)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(s_default with { RestrictEscapeHatches = setting });
        var proxy = new ServiceProxy { DestinationServiceName = "web", Config = new FreeMap([new("envoy_tracing_json", "{}")]) };
        RpcResult<bool> result = await agent.Server.Services.CallAsync(CatalogMethods.Register, new RegisterRequest
        {
            Datacenter = "dc1",
            Node = "n1",
            Address = "10.0.0.1",
            Service = new NodeService { Kind = ServiceKinds.ConnectProxy, Service = "web-proxy", Port = 21000, Proxy = proxy },
            Token = await agent.SecretAsync(Team),
        });
        Assert.Equal(isAllowed, result.Error is null);
        Assert.Equal(!isAllowed, RpcErrors.IsPermissionDenied(result.Error ?? ""));
    }

    /// <summary>An agent merges the defaults into the registrations that it sends with the service's token.</summary>
    [Fact]
    public async Task Value_of_a_config_entry_needs_no_further_permission()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(s_restricted);
        await agent.ManageAsync("PUT", "/v1/config", """{"Kind":"proxy-defaults","Name":"global",""" + Tracing + "}");
        await agent.ManageAsync("PUT", "/v1/config", Defaults + """ "UpstreamConfig":{"Defaults":{"EnvoyClusterJSON":"{}"}}}""");
        string secret = await agent.SecretAsync(Team), merged = Catalog + Tracing + "," + Upstream + "}}}";
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/catalog/register", merged, secret)).Status);
        Assert.Equal(403, (await agent.SendAsync("PUT", "/v1/catalog/register", merged.Replace("\"{}\"", "\"{ }\"", StringComparison.Ordinal), secret)).Status);
    }

    [Theory]
    [InlineData(Defaults)]
    [InlineData("""{"Kind":"proxy-defaults","Name":"global",""")]
    public async Task Extension_of_a_config_entry_needs_no_further_permission(string entry)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(s_restricted);
        await agent.ManageAsync("PUT", "/v1/config", entry + Lua + "}");
        string secret = await agent.SecretAsync(Team), merged = Catalog + Lua + "}}}";
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/catalog/register", merged, secret)).Status);
        Assert.Equal(403, (await agent.SendAsync("PUT", "/v1/catalog/register", merged.Replace("one", "two", StringComparison.Ordinal), secret)).Status);
    }

    [Fact]
    public void Use_that_the_setting_permits_is_logged()
    {
        var log = new LogLines();
        var authorization = new EscapeHatchAuthorization(s_lenient, TimeProvider.System, log);
        static NodeService With(string key) => new() { Service = "web", Proxy = new ServiceProxy { Config = new FreeMap([new(key, "x")]) } };
        Assert.True(authorization.Allows(Authorizer.DenyAll, With("protocol"), replaced: null));
        Assert.Empty(log.Lines);
        Assert.True(authorization.Allows(Authorizer.DenyAll, With("EnvoyTracingJson"), replaced: null));
        Assert.EndsWith("kind=service name=web setting=envoy_tracing_json", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_key_that_the_source_reads_is_covered()
    {
        IEnumerable<string> read =
            from file in Directory.EnumerateFiles(Path.Combine(Checkout.Root(), "src", "Daemon"), "*.cs", SearchOption.AllDirectories)
            from match in JsonKey().Matches(File.ReadAllText(file))
            select match.Groups[1].Value;
        Assert.Equal(EscapeHatchUse.Keys.Order(StringComparer.Ordinal), read.Distinct().Order(StringComparer.Ordinal));
    }

    [GeneratedRegex("\"(envoy_[a-z_]*json[a-z_]*)\"")]
    private static partial Regex JsonKey();
}
