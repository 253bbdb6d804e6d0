using Consul.Fast.Storage.State;

namespace Consul.Fast.Cluster.Tests;

/// <summary>A node that is written with its ID, and with its name in another case, keeps its services, checks, sessions and locks.</summary>
public sealed class NodeNameCaseTests
{
    private const string NodeId = "aaaaaaaa-0000-0000-0000-000000000001";

    private static readonly TimeSpan SyncTime = TimeSpan.FromMilliseconds(200);

    private VirtualCluster _cluster = null!;
    private ClusterAgent _server = null!;
    private string _session = "";

    private ClusterState State => _server.Server.Store.Current;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Registration_and_transaction_update_the_stored_node(bool hasAcls) => RunAsync(hasAcls, async () =>
    {
        (await RegisterAsync("db1", "postgres")).Expect(200);
        await LockAsync("db1", "postgres");
        (await RegisterAsync("DB1", "exporter", checkNode: "Db1")).Expect(200);
        (await SetInTransactionAsync("dB1", "backup", NodeId.ToUpperInvariant())).Expect(200);

        AssertNode("db1", "backup", "exporter", "postgres");
        Assert.Equal(("10.1.0.2", "db1"), (State.FindNodeByName("db1")!.Address, State.NodeCheck("db1", "exporter")?.Node));
        await AssertLockAsync();

        (await RegisterAsync("db2", "renamed")).Expect(200);
        AssertNode("db2", "renamed");
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Concurrent_writes_of_a_new_node_get_the_first_spelling(bool hasAcls) => RunAsync(hasAcls, async () =>
    {
        _server.DiskDelay = SyncTime;
        Task<AgentResponse> first = RegisterAsync("db1", "a");
        await _cluster.Delay(SyncTime / 10);
        Assert.Null(State.FindNodeByName("db1"));
        foreach (AgentResponse response in await Task.WhenAll(first, RegisterAsync("DB1", "b"), SetInTransactionAsync("Db1", "c", NodeId)))
            response.Expect(200);
        AssertNode("db1", "a", "b", "c");

        (await _server.Api.Put("/v1/catalog/deregister", """{"Node":"DB1"}""")).Expect(200);
        (await RegisterAsync("DB1", "d")).Expect(200);
        AssertNode("DB1", "d");
    });

    [Fact]
    public Task Write_needs_permission_on_both_spellings() => RunAsync(hasAcls: true, async () =>
    {
        (await RegisterAsync("db1", "postgres")).Expect(200);
        foreach ((string[] names, int status) in ((string[], int)[])[(["db1"], 403), (["DB1"], 403), (["db1", "DB1"], 200)])
        {
            string rules = string.Join('\n', names.Select(static name => $$"""node "{{name}}" { policy = "write" }"""));
            string secret = (await AclCluster.CreateTokenAsync(_server, rules)).Secret;
            (await _server.Api.Put($"/v1/catalog/register?token={secret}", $$"""{"Node":"DB1","ID":"{{NodeId}}","Address":"10.1.0.9"}"""))
                .Expect(status);
            AssertNode("db1", "postgres");
        }
    });

    [Fact]
    public Task Client_that_returns_in_another_case_keeps_its_node_despite_the_old_member_and_a_clone() => RunAsync(hasAcls: false, async () =>
    {
        ClusterAgent client = await _cluster.StartClientAsync([_server], $"-node-id={NodeId}", """-hcl=service { name = "web" }""");
        await _cluster.UntilHealthAsync(_server, client, "passing");
        await LockAsync(client.Name, "serfHealth");
        await RestartInUpperCaseAsync(client);

        await _cluster.UntilMemberAsync(_server, client, GossipStatus.Failed);
        await AssertRetainedAfterFullReconciliationAsync();
        (await _server.Api.Put($"/v1/agent/force-leave/{client.Name}")).Expect(200);
        await AssertRetainedAfterFullReconciliationAsync();
        (await _server.Api.Put($"/v1/agent/force-leave/{client.Name}?prune")).Expect(200);
        await AssertRetainedAfterFullReconciliationAsync();

        ClusterAgent clone = _cluster.Add("clone", $"-node={client.Name}", $"-node-id={NodeId}", $"-retry-join={_server.Address}");
        await clone.StartAsync();
        await _cluster.UntilLoggedAsync(clone, "conflicting node ID");
        await clone.KillAsync();
        await AssertRetainedAfterFullReconciliationAsync();

        await client.KillAsync();
        await _cluster.UntilHealthAsync(_server, client, "critical");

        async Task AssertRetainedAfterFullReconciliationAsync()
        {
            await _cluster.Delay(TimeSpan.FromSeconds(65));
            AssertNode(client.Name, "web");
            await AssertLockAsync();
        }
    });

    [Fact]
    public Task Server_that_returns_in_another_case_keeps_its_node() => RunAsync(hasAcls: false, async () =>
    {
        await _cluster.UntilHealthAsync(_server, _server, "passing");
        await LockAsync(_server.Name, "serfHealth");
        await RestartInUpperCaseAsync(_server);
        Assert.Equal("s1", State.FindNodeByName("S1")?.Name);
        await AssertLockAsync();
    });

    private Task RunAsync(bool hasAcls, Func<Task> test) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        (_cluster, _server) = (cluster, (await (hasAcls ? AclCluster.StartAsync(cluster, 1) : cluster.StartServersAsync(1)))[0]);
        await test();
    });

    /// <summary>Also changes the node's metadata, so that anti-entropy must write the node.</summary>
    private async Task RestartInUpperCaseAsync(ClusterAgent agent)
    {
        await agent.KillAsync();
        agent.Flags.AddRange([$"-node={agent.Name.ToUpperInvariant()}", "-node-meta=restarted:true"]);
        await agent.StartAsync();
        await _cluster.UntilAsync(
            () => Task.FromResult(State.FindNodeByName(agent.Name)?.Meta?.TryGetValue("restarted", out _) == true), "the node's sync");
    }

    private Task<AgentResponse> RegisterAsync(string node, string service, string checkNode = "") => _server.Api.Put("/v1/catalog/register", $$"""
        {"Node":"{{node}}","ID":"{{NodeId}}","Address":"10.1.0.1","Service":{"Service":"{{service}}"},
         "Check":{"Node":"{{checkNode}}","CheckID":"{{service}}","Status":"passing"} }
        """);

    private Task<AgentResponse> SetInTransactionAsync(string node, string service, string id) => _server.Api.Put("/v1/txn", $$"""
        [{"Node":{"Verb":"set","Node":{"Node":"{{node}}","ID":"{{id}}","Address":"10.1.0.2"} } },
         {"Service":{"Verb":"set","Node":"{{node}}","Service":{"Service":"{{service}}"} } }]
        """);

    private async Task LockAsync(string node, string check)
    {
        _session = (await _server.Api.Put("/v1/session/create", $$"""{"Node":"{{node}}","NodeChecks":["{{check}}"]}""")).Expect(200)
            .Json.GetProperty("ID").GetString()!;
        Assert.True((await _server.Api.Put($"/v1/kv/leader?acquire={_session}")).Json.GetBoolean());
    }

    private async Task AssertLockAsync() => Assert.Contains(_session, (await _server.Api.Get("/v1/kv/leader")).Text, StringComparison.Ordinal);

    private void AssertNode(string name, params string[] services)
    {
        Assert.Equal(name, State.FindNodeById(NodeId)?.Name);
        Assert.Equal(services, State.NodeServices(name, watches: null).Value!.Value.Services.Select(static service => service.Service));
    }
}
