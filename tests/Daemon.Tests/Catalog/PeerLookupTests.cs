using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Grpc;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Catalog;

/// <summary>Reads a service that exists locally and in two cluster peers, on nodes of the same name, while it changes.</summary>
public sealed class PeerLookupTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await _server.AddPeeringAsync("east");
        await _server.AddPeeringAsync("west");
        await _server.ImportAsync("", "web", 1000);
        await _server.ImportAsync("east", "web", 2000);
        await _server.ImportAsync("west", "web", 3000);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("/v1/health/service/web?peer=east")]
    [InlineData("/v1/health/service/web?peer=EAST&cached")]
    [InlineData("/v1/catalog/service/web?peer=east")]
    [InlineData("/v1/internal/ui/nodes?peer=east")]
    [InlineData("/v1/internal/ui/node/n1?peer=east")]
    public async Task Blocking_query_returns_only_for_a_change_of_its_peer(string path)
    {
        Task<Reply> waiting = _server.GetAsync($"{path}&index={(await _server.GetAsync(path)).Index}");
        await _server.ImportAsync("", "web", 1001);
        await _server.ImportAsync("west", "web", 3001);
        await _server.ImportAsync("east", "web", 2001);
        string body = (await waiting.WaitAsync(Until.Deadline)).Body;
        Assert.Equal((true, false), (body.Contains("Port\":2001"), body.Contains("Port\":100") || body.Contains("Port\":300")));
    }

    [Theory]
    [InlineData("/v1/health/service/web?peer=east", false)]
    [InlineData("/v1/health/service/web?peer=east", true)]
    [InlineData("/v1/internal/ui/services?dc=dc1", false)]
    [InlineData("/v1/internal/ui/services?dc=dc1", true)]
    [InlineData("/v1/internal/ui/nodes?dc=dc1", false)]
    public async Task Blocking_query_returns_when_the_last_import_is_removed(string path, bool deletesPeering)
    {
        ClusterPeering peering = _server.Store.Current.Peering("east", null).Value!;
        if (deletesPeering) await _server.CommitAsync(new PeeringTerminateRequest(peering.Id));
        Reply before = await _server.GetAsync(path);
        Assert.Contains("east", before.Body, StringComparison.Ordinal);
        Task<Reply> waiting = _server.GetAsync($"{path}&index={before.Index}");
        if (deletesPeering) await _server.CommitAsync(new PeeringDeleteRequest("east"));
        else await _server.CommitAsync(new DeregisterRequest { Node = "n1", PeerName = "east" });
        Assert.DoesNotContain("east", (await waiting.WaitAsync(Until.Deadline)).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Subscription_follows_only_its_peer()
    {
        await using SubscriptionPort port = await SubscriptionPort.OpenAsync(_server.Store);
        using Subscriber local = port.Subscribe("web");
        using Subscriber east = port.Subscribe(new SubscribeRequest(SubscriptionTopic.ServiceHealth, "web") { PeerName = "East" });
        Assert.Equal(("Register  1000", "EndOfSnapshot  "), (await NextAsync(local), await NextAsync(local)));
        Assert.Equal(("Register east 2000", "EndOfSnapshot  "), (await NextAsync(east), await NextAsync(east)));
        await _server.ImportAsync("west", "web", 3001);
        await _server.ImportAsync("east", "web", 2001);
        Assert.Equal("Register east 2001", await NextAsync(east));
        await _server.CommitAsync(new DeregisterRequest { Node = "n1", PeerName = "east" });
        await _server.ImportAsync("", "web", 1001);
        Assert.Equal(("Deregister east 2001", "Register  1001"), (await NextAsync(east), await NextAsync(local)));

        static async Task<string> NextAsync(Subscriber subscriber)
        {
            SubscriptionEvent next = (await subscriber.NextAsync())!;
            return $"{next.Kind} {next.Instance?.Node.PeerName} {next.Instance?.Service.Port}";
        }
    }

    [Fact]
    public async Task Change_stream_has_each_commit_of_its_peer()
    {
        HealthChangeSet first = await ReadAsync(HealthChangeSet.None);
        Assert.Equal(2000, Assert.Single(first.Instances).Service.Port);
        Task<HealthChangeSet> waiting = ReadAsync(first);
        await _server.ImportAsync("", "web", 1001);
        await _server.ImportAsync("west", "web", 3001);
        await _server.ImportAsync("east", "web", 2001);
        Assert.Equal(["2000 2001"], Describe(await waiting.WaitAsync(Until.Deadline)));
        await _server.ImportAsync("east", "web", 2000);
        Assert.Equal(["2000 2001", "2001 2000"], Describe(await ReadAsync(first)));

        async Task<HealthChangeSet> ReadAsync(HealthChangeSet last) => (await _server.Services.CallAsync(
            HealthMethods.Changes, new() { ServiceName = "web", PeerName = "east", MinQueryIndex = last.Index, View = last.View })).Value;

        static IEnumerable<string> Describe(HealthChangeSet changes) => changes.Commits.SelectMany(static commit => commit.Updates)
            .Select(static update => $"{update.Before!.Service.Port} {update.After!.Service.Port}");
    }

    [Fact]
    public async Task Mesh_services_of_all_peers_are_listed_and_watched()
    {
        var first = await _server.Services.CallAsync(MeshViewMethods.PeeredUpstreams, new());
        Assert.Empty(first.Value);
        var waiting = _server.Services.CallAsync(MeshViewMethods.PeeredUpstreams, new() { MinQueryIndex = first.Meta.Index }).AsTask();
        await _server.ImportAsync("", "db-sidecar-proxy", 1);
        await _server.ImportAsync("west", "web-sidecar-proxy", 1);
        Assert.Equal([new PeeredServiceName(new ServiceName("web"), "west")], (await waiting.WaitAsync(Until.Deadline)).Value);
        Assert.Equal(
            [new ServiceName("web"), new ServiceName("web-sidecar-proxy")],
            (await _server.Services.CallAsync(CatalogMethods.ServiceList, new() { PeerName = "west" })).Value);
    }

    [Fact]
    public async Task Query_fails_over_to_the_first_peer_with_a_healthy_instance()
    {
        await _server.ImportAsync("", "web", 1000, CheckStatus.Critical);
        await CreateQueryAsync("""{"Name":"q","Service":{"Service":"web","Failover":{"Targets":[{"Peer":"east"},{"Peer":"west"}]}}}""");
        Assert.Equal("east 1 2000", await ExecuteAsync("q"));
        await _server.ImportAsync("east", "web", 2000, CheckStatus.Critical);
        Assert.Equal("west 2 3000", await ExecuteAsync("q"));
    }

    [Fact]
    public async Task Template_selects_the_peer()
    {
        await CreateQueryAsync("""{"Name":"in-","Template":{"Type":"name_prefix_match"},"Service":{"Service":"web","Peer":"${name.suffix}"}}""");
        Assert.Equal(("east 0 2000", "west 0 3000"), (await ExecuteAsync("in-east"), await ExecuteAsync("in-west")));
    }

    [Fact]
    public async Task Datacenter_target_of_a_query_for_a_peer_gets_its_own_instances()
    {
        _server.KnownDatacenters = ["dc1", "dc2"];
        string? peer = null;
        _server.Others = request =>
        {
            peer = request.Query.Service.Peer;
            return new PreparedQueryExecuteResponse { Datacenter = request.Datacenter };
        };
        await CreateQueryAsync("""{"Name":"q","Service":{"Service":"db","Peer":"east","Failover":{"Datacenters":["dc2"]}}}""");
        Assert.Equal(("dc2", ""), ((await _server.GetAsync("/v1/query/q/execute")).Json.GetProperty("Datacenter").GetString(), peer));
    }

    [Fact]
    public async Task Reply_of_a_server_that_ignores_the_peer_is_an_error()
    {
        Assert.All(
            [
                await CallAsync(HealthMethods.ServiceNodes, new() { ServiceName = "web" }),
                await CallAsync(HealthMethods.ServiceChecks, new() { ServiceName = "web" }),
                await CallAsync(HealthMethods.NodeChecks, new() { Node = "n1" }),
                await CallAsync(HealthMethods.ChecksInState, new() { State = "any" }),
                await CallAsync(CatalogMethods.ServiceNodes, new() { ServiceName = "web" }),
                await CallAsync(CatalogMethods.ListNodes, new()),
                await CallAsync(CatalogMethods.NodeServices, new() { Node = "n1" }),
                await CallAsync(CatalogMethods.NodeServiceList, new() { Node = "n1" }),
                await CallAsync(InternalMethods.NodeInfo, new() { Node = "n1" }),
                await CallAsync(InternalMethods.NodeDump, new()),
                await CallAsync(InternalMethods.ServiceDump, new()),
            ],
            static errors => Assert.Equal((null, PeerLookups.IgnoredByServer), errors));

        async Task<(string? Honored, string? Ignored)> CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
            where TRequest : QueryRequest
        {
            RpcResult<TReply> local = await _server.Services.CallAsync(method, request);
            RpcServices older = new MethodTable().Serve(method, _ => new ValueTask<RpcResult<TReply>>(local)).AsServices();
            request.PeerName = "east";
            return ((await _server.Services.CallAsync(method, request)).Error, (await older.CallAsync(method, request)).Error);
        }
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("""key "k" { policy = "deny" }""", true)]
    [InlineData("""service_prefix "" { policy = "deny" }""", false)]
    [InlineData("""node "n" { policy = "deny" }""", true)]
    [InlineData("""service_prefix "" { policy = "read" } node "n" { policy = "deny" }""", false)]
    [InlineData("""service_prefix "" { policy = "deny" } service "x" { policy = "write" }""", true)]
    public async Task Rules_restrict_imports_although_the_default_policy_allows(string rules, bool isVisible)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(new() { Enabled = true, DefaultPolicy = "allow" });
        ResolvedToken token = await agent.Server.Tokens.ResolveAsync(await agent.SecretAsync(rules));
        Assert.Equal(isVisible, token.ForCatalog("east").Authorizer.MayRead(AccessResource.Service, "web"));
        Assert.Equal(isVisible, MeshViewMethods.PeeredUpstreams.Access!.Allows!(token.Authorizer, new()));
    }

    private async Task CreateQueryAsync(string definition)
    {
        Reply reply = await _server.SendAsync(HttpMethod.Post, "/v1/query", Encoding.UTF8.GetBytes(definition));
        Assert.True(reply.Status == 200, reply.Body);
    }

    private async Task<string> ExecuteAsync(string name)
    {
        PreparedQueryExecuteResponse found =
            (await _server.Services.CallAsync(PreparedQueryMethods.Execute, new() { QueryIdOrName = name })).Value;
        return $"{found.PeerName} {found.Failovers} {Assert.Single(found.Nodes!).Service.Port}";
    }
}
