using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Xds.Proxyless;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Daemon.Xds.Watches.Core;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

/// <summary>The sources on a server and on a client agent, with TLS and ACLs.</summary>
public sealed class MeshSourcesTests(MeshSourcesTests.Cluster cluster) : IClassFixture<MeshSourcesTests.Cluster>
{
    private WatchedAgent Server => cluster.Server;

    private WatchedAgent Client => cluster.Client;

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public async Task Every_server_source_loads(string kind)
    {
        WatchedAgent agent = kind == "server" ? Server : Client;
        Assert.NotNull((await agent.GetAsync(new RootsQuery())).FindActive());
        using X509Certificate2 leaf = X509Certificate2.CreateFromPem((await agent.GetAsync(new LeafQuery("db", "a.test,b.test"))).CertPem);
        Assert.True(leaf.MatchesHostname("b.test"));
        Assert.Equal("web", Assert.Single((await agent.GetAsync(new IntentionsQuery("db"))).Intentions).SourceName);
        Assert.Equal("db", Assert.Single(await agent.GetAsync(new AllowedUpstreamsQuery("web"))).Name);
        Assert.Equal("grpc", (await agent.GetAsync(new ChainQuery("db", "dc1", Protocol: "grpc"))).Protocol);
        Assert.Equal(2, (await agent.GetAsync(new InstancesQuery("db", "dc1", Connect: true))).Count);
        Assert.Equal([2], Ports(await agent.GetAsync(new InstancesQuery("db", "", Connect: true, Filter: "Service.Port == 2"))));
        Assert.Equal([1], Ports(await agent.GetAsync(new InstancesQuery("db", "", Connect: false, Tag: "v1"))));
        Assert.Equal([1, 2], Ports(await agent.GetAsync(new PreparedInstancesQuery("find-db", ""))));
        Assert.Empty(await agent.GetAsync(new PreparedInstancesQuery("missing", "")));
        Assert.Equal([8443], Ports(await agent.GetAsync(new MeshGatewaysQuery("dc1"))));
        await agent.GetAsync(new FederatedGatewaysQuery());
        Assert.Equal(["dc1"], await agent.GetAsync(new DatacentersQuery()));
        Assert.Contains(await agent.GetAsync(new ServiceNamesQuery()), static service => service.Name == "db");
        Assert.Equal("legacy", Assert.Single(await agent.GetAsync(new GatewayServicesQuery("egress"))).Service);
        Assert.NotNull((await agent.GetAsync(new CentralConfigQuery("db"))).ProxyConfig);
        Assert.Single(await agent.GetAsync(new ConfigEntriesQuery(ConfigEntryKinds.TerminatingGateway)));
        Assert.Single(await agent.GetAsync(new ConfigEntriesQuery(ConfigEntryKinds.TerminatingGateway, "egress")));
        Assert.Empty(await agent.GetAsync(new ConfigEntriesQuery(ConfigEntryKinds.Mesh, "mesh")));
        Assert.Empty(await agent.GetAsync(new ConfigEntriesQuery("future-kind")));
        Assert.Empty(await agent.GetAsync(new InstancesQuery("db", "dc1", Connect: true) { Peer = "east" }));
        Assert.Empty(await agent.GetAsync(new TrustBundleQuery("east")));
        Assert.Empty(await agent.GetAsync(new ConsumerBundlesQuery("mesh", ServiceKinds.MeshGateway)));
        Assert.Empty(await agent.GetAsync(new ImportedServicesQuery()));
        Assert.Empty(await agent.GetAsync(new PeeringsQuery()));
        await agent.GetAsync(new ExportedServicesQuery());
    }

    [Theory]
    [InlineData("roots")]
    [InlineData("leaf/web")]
    public async Task A_client_agent_serves_certificates_without_its_own_connect_setting(string path) => Assert.Contains(
        "BEGIN CERTIFICATE", await Client.SendAsync(HttpMethod.Get, $"agent/connect/ca/{path}"), StringComparison.Ordinal);

    [Fact]
    public async Task Denied_names_of_a_proxyless_client_get_resources_without_watches()
    {
        string[] names = [.. Enumerable.Range(0, 100).Select(static number => $"unknown{number}"), "db"];
        var denied = new ResolvedToken { Authorizer = Authorizer.DenyAll, PermissionsVersion = "1" };
        using var routes = new WatchedSubscription(ResourceType.Route, Server.Mesh, static () => { });
        Assert.True(routes.State.TryReplaceNames(names));
        routes.UpdateWatches(WatchedAgent.Management, denied);
        Assert.Equal(names.Skip(WatchedSubscription.DeniedWatchesMax), names.Where(name => ReferenceEquals(routes.Read(name), ProxylessResource.Denied)));
        Assert.Contains(routes.State.TakeResponse(routes.Read)!.Resources, static resource => resource.Name == "db");

        routes.UpdateWatches(WatchedAgent.Management, ResolvedToken.Unchecked);
        await Until.True(() => routes.Read("db")?.Routes is not null);
        Assert.Contains(routes.State.TakeResponse(routes.Read)!.Resources, static resource => resource.Name == "db");
    }

    [Fact]
    public async Task The_down_policy_does_not_empty_the_assignments_of_a_proxyless_client()
    {
        string[] names = [.. Enumerable.Range(0, 20).Select(static number => $"{new ClusterName($"db:{number + 1}", "db.default.dc1", 0)}")];
        var down = new ResolvedToken { Authorizer = Authorizer.DenyAll, PermissionsVersion = "down", IsFromDownPolicy = true };
        using var assignments = new WatchedSubscription(ResourceType.Endpoints, Server.Mesh, static () => { });
        Assert.True(assignments.State.TryReplaceNames(names, hasVersion: true));
        assignments.UpdateWatches(WatchedAgent.Management, down);
        Assert.All(names.Skip(WatchedSubscription.DeniedWatchesMax), name => Assert.Null(assignments.Read(name)));

        assignments.UpdateWatches(WatchedAgent.Management, ResolvedToken.Unchecked);
        await Until.True(() => names.All(name => assignments.Read(name) is { IsEmpty: false }));
    }

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public async Task Certificate_for_a_name_with_a_slash_is_rejected_instead_of_loading(string kind)
    {
        var leaf = new LeafQuery("team/reports");
        using MeshWatch<string> state = (kind == "server" ? Server : Client)
            .Watch(new Formula("leaf", snapshot => snapshot.IsRejected(leaf) ? "rejected" : snapshot.Get(leaf)?.Service));
        await Until.True(() => state.Value == "rejected");
    }

    [Fact]
    public async Task A_narrowed_token_does_not_get_the_next_change()
    {
        (string accessor, string secret) = await Server.CreateTokenAsync("narrow");
        await Server.RegisterAsync("secret", "secret-1", 1);
        using MeshWatch<IReadOnlyList<CheckServiceNode>> instances = Client.Watch(new InstancesQuery("secret", "", Connect: true), secret);
        using MeshWatch<string> chain = Client.Watch(DescribeChain("secret"), secret);
        await Until.True(() => instances.Value is [_] && chain.Value == "tcp");

        await Server.PutAsync($"acl/token/{accessor}", """{"ServiceIdentities": []}""");
        await Server.RegisterAsync("secret", "secret-1", 2);
        await Server.PutAsync("config", """{"Kind": "service-defaults", "Name": "secret", "Protocol": "http"}""");
        using MeshWatch<IReadOnlyList<CheckServiceNode>> valid = Client.Watch(new InstancesQuery("secret", "", Connect: true));
        await Until.True(() => valid.Value is [{ Service.Port: 2 }] && chain.Value == "rejected");
        // The filtered view may keep its index, and then the old instance stays until the watch's next periodic read.
        Assert.DoesNotContain(2, Ports(instances.Value ?? []));
    }

    [Fact]
    public async Task A_deleted_token_keeps_its_last_value_and_gets_no_change()
    {
        (string accessor, string secret) = await Server.CreateTokenAsync("deleted");
        await Server.RegisterAsync("moving", "moving-1", 1);
        var query = new InstancesQuery("moving", "", Connect: true);
        using MeshWatch<IReadOnlyList<CheckServiceNode>> revoked = Client.Watch(query, secret), valid = Client.Watch(query);
        await Until.True(() => revoked.Value is [_]);

        await Server.SendAsync(HttpMethod.Delete, $"acl/token/{accessor}");
        await Server.RegisterAsync("moving", "moving-1", 2);
        await Until.True(() => valid.Value is [{ Service.Port: 2 }]);
        Assert.Equal([1], Ports(revoked.Value!));
    }

    [Fact]
    public async Task An_unreachable_datacenter_and_an_invalid_filter_do_not_hold_back_other_upstreams()
    {
        InstancesQuery[] upstreams = [new("db", "dc9", true), new("db", "dc1", true, Filter: "Nonsense =="), new("db", "dc1", true)];
        var counts = new Formula("counts", snapshot => string.Join(',', upstreams.Select(upstream => snapshot.Get(upstream)?.Count)));
        Assert.Equal(",,2", await Client.GetAsync(counts));
    }

    [Fact]
    public async Task A_proxy_follows_its_registration_its_central_configuration_and_its_exposed_checks()
    {
        using MeshWatch<NodeService> proxy = Client.Watch(new LocalProxyQuery("api-sidecar-proxy"), token: "");
        using MeshWatch<IReadOnlyList<ExposePath>> paths = Client.Watch(new ExposedChecksQuery("api"), token: "");
        using MeshWatch<IssuedCert> leaf = Client.Mesh.WatchProxy("api-sidecar-proxy", new LeafQuery("api"), static () => { });
        int port = Loopback.ClosedPort().Port;
        await Client.PutAsync("agent/service/register", $$$"""
            {"Name": "api", "Address": "127.0.0.1", "Port": 80, "Connect": {"SidecarService": {"Checks": [{"Name": "up", "TTL": "1h"}]}},
             "Checks": [{"Name": "http", "HTTP": "http://127.0.0.1:{{{port}}}/health?full", "Interval": "1h"},
                        {"Name": "grpc", "GRPC": "127.0.0.1:{{{port}}}/api", "Interval": "1h"}]}
            """);
        await Until.True(() => proxy.Value is { Proxy.Expose.Checks: false } && paths.Value is [] && leaf.Value is not null);

        await Server.PutAsync("config", """{"Kind": "service-defaults", "Name": "api", "Expose": {"Checks": true}}""");
        await Until.True(() => proxy.Value is { Proxy.Expose.Checks: true } && paths.Value is [_, _]);
        Assert.Equal(
            [new(21500, "/health", port, "http", true), new(21501, "/grpc.health.v1.Health/Check", port, "http2", true)], paths.Value!);

        await Client.PutAsync("agent/service/deregister/api");
        await Until.True(() => proxy.Error is not null && leaf.Error is not null && paths.Value is []);
        Assert.Equal((null, "proxy \"api-sidecar-proxy\" was deregistered"), (leaf.Value, leaf.Error));
    }

    [Fact]
    public async Task A_proxy_without_a_token_uses_the_current_agent_tokens_and_survives_a_reload()
    {
        using MeshWatch<NodeService> proxy = Client.Watch(new LocalProxyQuery("from-file"), token: "");
        using MeshWatch<string> chain = Client.Mesh.WatchProxy("from-file", DescribeChain("file"), static () => { });
        await Until.True(() => proxy.Value is not null && chain.Value == "rejected");

        await Client.PutAsync("agent/reload");
        await Client.PutAsync("agent/token/default", $$"""{"Token": "{{(await Server.CreateTokenAsync("file")).Secret}}"}""");
        await Until.True(() => chain.Value == "tcp");
        Assert.Null(proxy.Error);

        using MeshWatch<string> token = Client.Watch(new ProxyTokenQuery("from-file"), token: "");
        await Until.True(() => token.Value is "");
        string secret = (await Server.CreateTokenAsync("file")).Secret;
        await Client.PutAsync("agent/token/config_file_service_registration", $$"""{"Token": "{{secret}}"}""");
        await Until.True(() => token.Value == secret);
    }

    [Fact]
    public async Task Sources_follow_a_policy_change_without_a_change_of_their_data()
    {
        const string Service = """service \"db\" { policy = \"read\" intentions = \"deny\" }""";
        using var policy = JsonDocument.Parse(await Server.PutAsync("acl/policy", $$"""{"Name": "edited", "Rules": "{{Service}}"}"""));
        using var token = JsonDocument.Parse(await Server.PutAsync("acl/token", """{"Policies": [{"Name": "edited"}]}"""));
        string secret = token.RootElement.GetProperty("SecretID").GetString()!;
        using MeshWatch<IReadOnlyList<CheckServiceNode>> instances = Client.Watch(new InstancesQuery("db", "dc1", Connect: true), secret);
        using MeshWatch<MatchedIntentions> intentions = Client.Watch(new IntentionsQuery("db"), secret);
        await Until.True(() => instances.Value is [] && intentions.Value?.Intentions is [{ SourceName: "*", Action: "deny" }]);

        await EditAsync("""service \"db\" { policy = \"read\" } node_prefix \"\" { policy = \"read\" }""");
        await Until.True(() => instances.Value is [_, _] && intentions.Value?.Intentions is [{ SourceName: "web" }]);
        await EditAsync(Service);
        await Until.True(() => instances.Value is [] && intentions.Value?.Intentions is [{ SourceName: "*", Action: "deny" }]);

        Task EditAsync(string rules) =>
            Server.PutAsync($"acl/policy/{policy.RootElement.GetProperty("ID")}", $$"""{"Name": "edited", "Rules": "{{rules}}"}""");
    }

    private static IEnumerable<long> Ports(IReadOnlyList<CheckServiceNode> instances) => instances.Select(static one => one.Service.Port);

    private static Formula DescribeChain(string service)
    {
        var chain = new ChainQuery(service, "dc1");
        return new Formula("chain", snapshot => snapshot.IsRejected(chain) ? "rejected" : snapshot.Get(chain)?.Protocol);
    }

    public sealed class Cluster : IAsyncLifetime
    {
        private TlsFiles? _files;

        internal WatchedAgent Server { get; private set; } = null!;

        internal WatchedAgent Client { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            using var ca = new TestCa();
            using X509Certificate2 certificate = ca.Server();
            _files = TlsFiles.With(ca, certificate);
            string tls = $"""
                -hcl=ca_file = "{_files.Path("ca.pem")}" cert_file = "{_files.Path("cert.pem")}" key_file = "{_files.Path("key.pem")}"
                verify_incoming_rpc = true verify_outgoing = true verify_server_hostname = true
                """;
            Server = await WatchedAgent.StartAsync("server", "-server", "-bootstrap", tls, "-hcl=rpc { enable_streaming = true }");
            Client = await WatchedAgent.StartAsync(
                "client", $"-retry-join={Server.Address}", "-retry-interval=1s", tls,
                """-hcl=services { name = "from-file" kind = "connect-proxy" port = 1 proxy { destination_service_name = "file" } }""");
            await Server.GetAsync(new RootsQuery());
            await Server.RegisterAsync("db", "db-1", 1);
            await Server.RegisterAsync("db", "db-2", 2, "v2");
            await Server.PutAsync("catalog/register", """
                {"Node": "edge", "Address": "10.0.0.2", "Service": {"Kind": "mesh-gateway", "Service": "mesh", "Port": 8443}}
                """);
            await Server.PutAsync("config", """{"Kind": "service-defaults", "Name": "db", "Protocol": "http"}""");
            await Server.PutAsync("config", """{"Kind": "terminating-gateway", "Name": "egress", "Services": [{"Name": "legacy"}]}""");
            await Server.SendAsync(HttpMethod.Post, "query", """{"Name": "find-db", "Service": {"Service": "db"}}""");
            await Server.PutAsync("connect/intentions/exact?source=web&destination=db", """{"Action": "allow"}""");
        }

        public async ValueTask DisposeAsync()
        {
            await Client.DisposeAsync();
            await Server.DisposeAsync();
            _files?.Dispose();
        }
    }
}
