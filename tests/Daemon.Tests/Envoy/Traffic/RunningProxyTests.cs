using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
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
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Rejected_listener_stays_while_access_grows_and_is_removed_for_a_deny(bool isGateway, bool isDynamic)
    {
        Snapshot.Agent = Snapshot.Agent with { UsesDynamicUpdates = isDynamic };
        if (isGateway) UseTerminatingGateway();
        Connect();
        string? accepted = Held;
        _envoy.RejectedText = "svc/jwt";
        Allow("a", "b", "jwt");
        Update();
        Assert.Equal((accepted, 1), (Held, _core.RejectedCount));

        Allow("a", "jwt");
        Update();
        Assert.Equal((null, 1), (Held, _core.RejectedCount));
        Retry();
        Assert.Equal((null, 1), (Held, _core.RejectedCount));
        Assert.Single(_warnings, static warning => warning.StartsWith("removing the listener", StringComparison.Ordinal));

        _envoy.RejectedText = "nothing";
        Retry();
        Assert.Equal((true, 0), (Held!.Contains("svc/jwt$"), _core.RejectedCount));
    }

    [Fact]
    public void Replaced_key_stops_working_although_the_new_file_is_missing()
    {
        WriteProvider("/old");
        Allow("a", "jwt");
        Connect();
        WriteProvider("/missing/keys");
        Update();
        Assert.Equal((true, false, true, 1), (Held!.Contains("svc/a$"), Held.Contains("/old"), Held.Contains("P-256"), _core.RejectedCount));
        Retry();
        Assert.StartsWith("denying the JWTs whose keys are in /missing/keys", Assert.Single(_warnings));

        _envoy.RejectedText = "nothing";
        Retry();
        Assert.Equal((true, 0), (Held.Contains("/missing/keys"), _core.RejectedCount));
    }

    [Fact]
    public void Keys_of_a_deleted_file_work_until_a_source_is_denied()
    {
        Allow("a", "jwt");
        Connect();
        _envoy.RejectedText = "/keys";
        Allow("a", "b", "jwt");
        Update();
        Assert.Contains("/keys", Held);
        Allow("b", "jwt");
        Update();
        Assert.Equal((false, true), (Held!.Contains("svc/a$"), Held.Contains("svc/b$")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Missing_key_file_leaves_the_keys_of_the_other_services(bool isRunning)
    {
        UseTerminatingGateway("billing");
        Allow("jwt");
        if (isRunning) Connect();
        else _envoy.NamedFile = "/missing/keys";
        Snapshot.Write(
            """{"Kind":"jwt-provider","Name":"login","Issuer":"login","JSONWebKeySet":{"Local":{"Filename":"/missing/keys"}}}""",
            """{"Kind":"service-intentions","Name":"billing","JWT":{"Providers":[{"Name":"login"}]},"Sources":[{"Name":"a","Action":"allow"}]}""");
        Connect();
        Assert.Equal((true, true), (Held!.Contains("/keys"), Held.Contains("jwt_payload_login")));
    }

    [Fact]
    public void Damaged_key_file_leaves_the_other_keys_and_the_access_log()
    {
        UseTerminatingGateway("billing");
        Allow("jwt");
        Proxy = Proxy with { AccessLogs = s_missingLog with { Path = "/logs/access.log" } };
        _envoy.RejectedText = "/damaged.json";
        _envoy.Error = "Provider 'sso2' in jwt_authn config has invalid local jwks: Jwks is an invalid JSON";
        Snapshot.Write(
            """{"Kind":"jwt-provider","Name":"sso2","Issuer":"sso2","JSONWebKeySet":{"Local":{"Filename":"/damaged.json"}}}""",
            """{"Kind":"service-intentions","Name":"billing","JWT":{"Providers":[{"Name":"sso2"}]},"Sources":[{"Name":"a","Action":"allow"}]}""");
        Connect();
        Assert.Equal((true, true, true), (Held!.Contains("/keys"), Held.Contains("/logs/access.log"), Held.Contains("P-256")));
        Assert.StartsWith("denying the JWTs whose keys are in /damaged.json,", Assert.Single(_warnings));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void New_stream_keeps_a_rejected_listener_only_if_it_knows_the_held_version(bool isKnown)
    {
        Connect();
        if (!isKnown) _envoy.ChangeListenerVersions(static version => version.Split('+')[0] + "+0.2.0+0");
        _envoy.RejectedText = "svc/c";
        Allow("a", "b", "c");
        Connect();
        Assert.Equal(isKnown, Held is not null);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Listener_from_Consul_stays_until_access_is_removed_after_the_reconnection(bool isGateway, bool isRejected)
    {
        if (isGateway) UseTerminatingGateway("billing");
        string? accepted = ConnectToConsul();
        if (isRejected) _envoy.RejectsListeners = true;
        else Snapshot.Set(new LeafQuery("web"), null);
        Connect();
        _core.Guard.StopWaitingForCertificate();
        Allow("a", "b", "c");
        Update();
        Allow("a", "b");
        Update();
        Assert.Equal(accepted, Held);
        Assert.Empty(_warnings);

        Allow("a");
        Update();
        Assert.DoesNotContain("svc/b$", Held ?? "");
    }

    [Fact]
    public void Gateway_listener_from_Consul_stays_while_its_services_load_one_by_one()
    {
        UseTerminatingGateway("billing");
        string? accepted = ConnectToConsul();
        var intentions = new IntentionsQuery("web");
        MatchedIntentions? loaded = Snapshot.Get(intentions);
        Snapshot.Set(intentions, null);
        Snapshot.Set(new LeafQuery("web"), null);
        Connect();
        Assert.Equal(accepted, Held);
        Snapshot.Set(intentions, loaded);
        Update();
        Assert.Equal(accepted, Held);

        Snapshot.Set(intentions, loaded! with { Intentions = [] });
        Update();
        Assert.Equal((true, false), (Held!.Contains("billing.default"), Held.Contains("web.default")));
    }

    [Fact]
    public void Listener_from_Consul_does_not_outlast_a_deny_after_its_port_has_changed()
    {
        ConnectToConsul();
        Snapshot.Set(new LeafQuery("web"), null);
        Connect();
        Configure("""{"protocol":"http","bind_port":21001}""");
        Update();
        Assert.NotNull(Held);
        Allow("a");
        Update();
        Assert.Null(Held);
    }

    /// <param name="digest">Replaces the digest in the version. Earlier releases have their number there.</param>
    [Theory]
    [InlineData(null, "a b c", true)]
    [InlineData(null, "a c", false)]
    [InlineData("0.3.0", "a b", true)]
    [InlineData("0.3.0", "a b c", false)]
    [InlineData("access1;::", "a", false)]
    public void Listener_without_a_certificate_stays_unless_it_may_admit_a_denied_source(string? digest, string sources, bool stays)
    {
        Connect();
        _envoy.ChangeListenerVersions(version => version.Split('+') is [var hash, var own, var rules] ? $"{hash}+{digest ?? own}+{rules}" : version);
        Snapshot.Set(new LeafQuery("web"), null);
        Allow(sources.Split(' '));
        Connect();
        Assert.Equal((true, !stays), (Held is not null, _core.Guard.IsDenyWaiting));
        _core.Guard.StopWaitingForCertificate();
        Update();
        Assert.Equal((stays, !stays), (Held is not null, _warnings.Exists(static warning => warning.Contains("xds.dynamic_updates"))));
    }

    [Fact]
    public void Listener_at_a_former_port_stays_only_until_a_deny()
    {
        Connect();
        Snapshot.Set(new LeafQuery("web"), null);
        Configure("""{"protocol":"http","bind_port":21001}""");
        Connect();
        Assert.NotNull(Held);
        Allow("a");
        Update();
        Assert.Null(Held);
    }

    [Theory]
    [InlineData("signed", true)]
    [InlineData("denied", false)]
    [InlineData("revoked", false)]
    public void Gateway_keeps_a_service_whose_certificate_is_pending(string outcome, bool isServed)
    {
        UseTerminatingGateway("billing", "forbidden");
        Snapshot.Reject(new LeafQuery("forbidden"));
        Connect();
        string? accepted = Held;
        Snapshot.Set(new LeafQuery("web"), null);
        Allow("a", "b", "c");
        Connect();
        Assert.Equal((accepted, 2), (Held, _envoy[ResourceType.Cluster].Count));

        if (outcome == "signed") Snapshot.Set(new LeafQuery("web"), new IssuedCert { CertPem = "NEW", PrivateKeyPem = "KEY" });
        else if (outcome == "denied") Allow("a");
        else Snapshot.Reject(new LeafQuery("web"));
        Update();
        Assert.Equal((true, isServed, isServed), (Held!.Contains("billing.default"), Held.Contains("web.default"), Held.Contains("svc/c$")));
    }

    [Fact]
    public void Gateway_keeps_the_chain_and_the_cluster_of_a_service_whose_intentions_are_loading()
    {
        UseTerminatingGateway("billing");
        Connect();
        Snapshot.Set(new IntentionsQuery("web"), null);
        Connect();
        Assert.Equal((true, 2), (Held!.Contains("web.default"), _envoy[ResourceType.Cluster].Count));
    }

    [Fact]
    public void Listeners_without_intentions_arrive_without_the_access_log()
    {
        Proxy = Proxy with { AccessLogs = s_missingLog };
        AddUpstream("cache");
        Connect();
        Assert.Equal((3, 3), (_envoy[ResourceType.Listener].Count, _core.RejectedCount));
        _envoy.RejectedText = "nothing";
        Retry();
        Assert.All(_envoy[ResourceType.Listener].Values, static listener => Assert.Contains(s_missingLog.Path, ModelEnvoy.GetText(listener)));
    }

    [Fact]
    public void Upstream_leaves_requests_unchanged_and_its_router_changes_no_listener()
    {
        Snapshot.Write("""
            {"Kind":"mesh","HTTP":{"Incoming":{"RequestNormalization":
              {"MergeSlashes":true,"PathWithEscapedSlashesAction":"REJECT_REQUEST","HeadersWithUnderscoresAction":"DROP_HEADER"}}}}
            """);
        ResourceSet listeners = Generate()!.Listeners;
        Snapshot.Write("""{"Kind":"service-router","Name":"db","Routes":[{"Match":{"HTTP":{"PathPrefix":"/%7Ea|b"}}}]}""");
        Assert.Equal(listeners, Generate()!.Listeners);
        Assert.Equal("/%7Ea|b", (string?)At(Routes("db"), "virtual_hosts.0.routes.0.match.prefix"));
        Assert.Equal(
            ["http_filters", "rds", "stat_prefix", "tracing", "upgrade_configs"],
            At(Listener("db"), "filter_chains.0.filters.0.typed_config")!.AsObject()
                .Select(static field => field.Key).Where(static name => name != "@type").Order(StringComparer.Ordinal));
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

    private void UseTerminatingGateway(params string[] otherServices)
    {
        string[] services = ["web", .. otherServices];
        Snapshot.Write(services.Select(static name => $$"""{"Kind":"service-defaults","Name":"{{name}}","Protocol":"http"}"""));
        Snapshot.Write("""{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"*"}]}""");
        Link(services);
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

    /// <summary>Gives Envoy its listeners with Consul's kind of version, and returns <see cref="Held"/>.</summary>
    private string? ConnectToConsul()
    {
        Connect();
        _envoy.ChangeListenerVersions(static _ => new string('a', 64));
        return Held;
    }

    private void Update()
    {
        _core.Update(_gateway is null
            ? Generate() ?? Snapshot.Get(new ProxyQuery(ProxyId, Version, LacksCertificates: true))!
            : Generate(_gateway with { Proxy = new() { AccessLogs = Proxy.AccessLogs } }));
        _envoy.Settle(_core);
    }

    private void Retry()
    {
        _core.RetryRejected();
        _envoy.Settle(_core);
    }
}
