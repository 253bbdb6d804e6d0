using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Tests.Envoy.Peers;
using Consul.Fast.Daemon.Tests.Xds;
using Consul.Fast.Daemon.Xds.Delta.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Traffic;

/// <summary>Changes the configuration of a running proxy, whose host lacks the folder <c>/missing</c>.</summary>
public sealed class RunningProxyTests : PeerFixture
{
    private static readonly AccessLogsConfig s_missingLog = new() { Enabled = true, Type = "file", Path = "/missing/access.log" };

    private readonly ModelEnvoy _envoy = new() { RejectedText = "/missing/" };
    private readonly List<string> _warnings = [];
    private DeltaCore _core = null!;

    /// <summary>Null for the sidecar.</summary>
    private NodeService? _gateway;

    public RunningProxyTests()
    {
        Snapshot.Agent = Snapshot.Agent with { IntentionsAllowByDefault = false };
        Snapshot.Write("""{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""");
        Configure("""{"protocol":"http"}""");
        AddUpstream("db");
        WriteProvider("/keys");
        Allow("a", "b");
    }

    /// <summary>The text of the listener with intentions that Envoy holds, or null.</summary>
    private string? Held => _envoy[ResourceType.Listener].Values.Where(static each => each.IsProtected).Select(ModelEnvoy.GetText).SingleOrDefault();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deny_arrives_without_the_access_log_which_follows_once_it_can(bool isGateway)
    {
        if (isGateway) UseTerminatingGateway();
        Connect();
        Proxy = Proxy with { AccessLogs = s_missingLog };
        Update();
        Allow("a");
        Update();
        Assert.Equal((true, false), (Held!.Contains("svc/a$"), Held.Contains("svc/b$")));
        Assert.Contains("without access logs", _warnings[0]);

        (int rejected, int warnings) = (_core.RejectedCount, _warnings.Count);
        Retry();
        Assert.Equal((isGateway ? 1 : 2, rejected, warnings), (rejected, _core.RejectedCount, _warnings.Count));
        _envoy.RejectedText = "nothing";
        Retry();
        Assert.Contains(s_missingLog.Path, Held);
        Assert.Equal(0, _core.RejectedCount);
    }

    [Fact]
    public void Dynamic_listener_drains_for_a_deny_without_the_access_log()
    {
        Snapshot.Agent = Snapshot.Agent with { UsesDynamicUpdates = true };
        Connect();
        Proxy = Proxy with { AccessLogs = s_missingLog };
        Allow("a");
        Update();
        Assert.Contains("intentions-1", Held);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Rejected_listener_stays_while_access_grows_and_is_removed_for_a_deny(bool isGateway)
    {
        if (isGateway) UseTerminatingGateway();
        Connect();
        WriteProvider("/missing/keys");
        Allow("a", "b", "jwt");
        Update();
        Assert.Equal((true, 1), (Held!.Contains("svc/b$"), _core.RejectedCount));

        Allow("a", "jwt");
        Update();
        Assert.Equal((null, 1), (Held, _core.RejectedCount));
        Retry();
        Assert.Equal((null, 1), (Held, _core.RejectedCount));
        Assert.StartsWith("removing the listener", Assert.Single(_warnings));

        _envoy.RejectedText = "nothing";
        Retry();
        Assert.Equal((true, 0), (Held!.Contains("svc/jwt$"), _core.RejectedCount));
    }

    [Fact]
    public void Listener_that_keeps_a_replaced_key_is_removed()
    {
        Allow("jwt");
        Connect();
        WriteProvider("/missing/keys");
        Update();
        Assert.Null(Held);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void New_stream_keeps_a_rejected_listener_only_if_it_knows_the_held_version(bool isKnown)
    {
        Connect();
        if (isKnown) Connect();
        WriteProvider("/missing/keys");
        Allow("a", "b", "jwt");
        if (isKnown) Update();
        else Connect();
        Assert.Equal(isKnown, Held is not null);
    }

    [Fact]
    public void Rejected_upstream_listener_does_not_remove_the_public_one()
    {
        Connect();
        AddUpstream(new ProxyUpstream { DestinationName = "cache", LocalBindSocketPath = "/missing/cache.sock" });
        Allow("a");
        Update();
        Assert.DoesNotContain("svc/b$", Held!);
        Assert.Empty(_warnings);
    }

    [Fact]
    public void Deleted_peering_replaces_the_filter_chain_despite_dynamic_updates()
    {
        Snapshot.Agent = Snapshot.Agent with { UsesDynamicUpdates = true };
        Snapshot.Export("web", "east");
        AddPeerUpstream();
        Connect();
        Assert.Equal((true, 3), (Held!.Contains("east.consul"), _envoy[ResourceType.Listener].Count));

        Snapshot.Set(new ConsumerBundlesQuery("web"), []);
        Snapshot.Set(new TrustBundleQuery("east"), []);
        Update();
        Assert.Equal((false, 2), (Held.Contains("east.consul"), _envoy[ResourceType.Listener].Count));
    }

    [Fact]
    public void Redirect_changes_the_routes_of_open_connections_and_no_listener()
    {
        ResourceSet listeners = Generate()!.Listeners;
        Snapshot.Write("""{"Kind":"service-resolver","Name":"db","Redirect":{"Service":"db2"}}""");
        Assert.Equal(listeners, Generate()!.Listeners);
        Assert.StartsWith("db2.", (string?)At(Routes("db"), "virtual_hosts.0.routes.0.route.cluster"));
    }

    [Theory]
    [InlineData("/api", "/", "/api/cart", "/cart")]
    [InlineData("/api", "/", "/api", "/")]
    [InlineData("/a.b", "/v2/", "/a.b/cart", "/v2/cart")]
    [InlineData("/api", "/public/", "/api../admin", "/public/admin")]
    [InlineData("/api/", "/", "/api/cart", "/cart")]
    [InlineData("/api", "/v2", "/api/cart", "/v2/cart")]
    public void Rewritten_prefix_is_joined_with_one_slash(string prefix, string replacement, string path, string expected)
    {
        Snapshot.Write($$"""
            {"Kind":"service-router","Name":"db","Routes":[{"Match":{"HTTP":{"PathPrefix":"{{prefix}}"} },"Destination":{"PrefixRewrite":"{{replacement}}"} }]}
            """);
        JsonNode action = At(Routes("db"), "virtual_hosts.0.routes.0.route")!;
        Assert.Equal(expected, action["regex_rewrite"] is { } rewrite
            ? Regex.Replace(path, (string)rewrite["pattern"]!["regex"]!, (string)rewrite["substitution"]!)
            : action["prefix_rewrite"] + path[prefix.Length..]);
    }

    private void UseTerminatingGateway()
    {
        Snapshot.Write(
            """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""", """{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"web"}]}""");
        Link("web");
        _gateway = Gateway;
    }

    private void WriteProvider(string file) =>
        Snapshot.Write($$"""{"Kind":"jwt-provider","Name":"sso","Issuer":"sso","JSONWebKeySet":{"Local":{"Filename":"{{file}}"} } }""");

    /// <param name="sources">The source <c>jwt</c> needs a token.</param>
    private void Allow(params string[] sources)
    {
        IEnumerable<string> items = sources.Select(static source => source == "jwt"
            ? """{"Name":"jwt","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"},"JWT":{"Providers":[{"Name":"sso"}]}}]}"""
            : $$"""{"Name":"{{source}}","Action":"allow"}""");
        Snapshot.Write($$"""{"Kind":"service-intentions","Name":"web","Sources":[{{string.Join(',', items)}}]}""");
    }

    private void Connect()
    {
        _core = new DeltaCore(_warnings.Add);
        _envoy.Connect();
        Update();
    }

    private void Update()
    {
        _core.Update(_gateway is null ? Generate()! : Generate(_gateway with { Proxy = new() { AccessLogs = Proxy.AccessLogs } }));
        _envoy.Settle(_core);
    }

    private void Retry()
    {
        _core.RetryRejected();
        _envoy.Settle(_core);
    }
}
