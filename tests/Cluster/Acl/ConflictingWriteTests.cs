using Consul.Fast.Consensus;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Writes through a client agent that arrive while a slow disk delays earlier entries.</summary>
public sealed class ConflictingWriteTests
{
    private const string NodeId = "aaaaaaaa-0000-0000-0000-000000000001";
    private const string WebRules = """service "web" { policy = "write" }""", AppRules = """node "app" { policy = "write" }""";

    private static readonly TimeSpan SyncTime = TimeSpan.FromMilliseconds(200);

    private VirtualCluster _cluster = null!;
    private ClusterAgent _server = null!, _client = null!;

    [Fact]
    public Task Restarted_leader_applies_its_log_before_it_authorizes_a_write() => RunAsync(async () =>
    {
        string app = await CreateSecretAsync(AppRules), web = await CreateSecretAsync(WebRules);
        ClusterAgent[] servers = _cluster.RunningServers();
        foreach (ClusterAgent server in servers) await server.KillAsync();
        foreach (ClusterAgent server in servers) await server.StartAsync();
        foreach (ClusterAgent server in servers) server.DiskDelay = SyncTime;
        await _cluster.UntilAsync(() => Task.FromResult(servers.Any(IsLeader)), "an election");
        _client = servers.First(IsLeader);
        Assert.Null(_client.Server.Store.Current.FindNodeByName("host"));
        Assert.Equal([403, 200], await SendAsync(() => RegisterNodeAsync("app", NodeId, app), () => RegisterAsync("a", "web", web)));

        static bool IsLeader(ClusterAgent server) => server.Server.Consensus.Status.Role == RaftRole.Leader;
    }, servers: 3);

    [Fact]
    public Task Narrow_token_does_not_replace_a_service_that_is_being_registered() => RunAsync(async () =>
    {
        string web = await CreateSecretAsync(WebRules);
        Assert.Equal([200, 403], await SendAsync(() => RegisterAsync("a", "db"), () => RegisterAsync("A", "web", web)));
    });

    [Fact]
    public Task Narrow_token_does_not_take_the_ID_of_a_member_that_the_leader_is_registering() => RunAsync(async () =>
    {
        const string MemberId = "bbbbbbbb-0000-0000-0000-000000000002";
        string app = await CreateSecretAsync(AppRules);
        await _cluster.Add("member", $"-node-id={MemberId}", $"-retry-join={_server.Address}").StartAsync();
        await _cluster.UntilLoggedAsync(_server, "member=member");
        Assert.Null(_server.Server.Store.Current.FindNodeByName("member"));
        (await RegisterNodeAsync("app", MemberId, app)).Expect(403);
    });

    [Fact]
    public Task Token_that_is_deleted_while_its_write_waits_is_denied() => RunAsync(async () =>
    {
        (string accessor, string secret) = await AclCluster.CreateTokenAsync(_client, WebRules);
        Assert.Equal(
            [200, 200, 200, 403],
            await SendAsync(
                () => RegisterAsync("a", "db"), () => _client.Api.Delete($"/v1/acl/token/{accessor}"), () => RegisterAsync("a", "web"),
                () => RegisterAsync("a", "web", secret)));
    });

    [Fact]
    public Task Update_does_not_bring_back_a_token_that_is_being_deleted() => RunAsync(async () =>
    {
        string path = $"/v1/acl/token/{(await AclCluster.CreateTokenAsync(_client, WebRules)).Accessor}";
        await SendAsync(() => _client.Api.Delete(path), () => _client.Api.Put(path, """{"Description":"new"}"""));
        (await _client.Api.Get(path)).Expect(403);
    });

    [Fact]
    public Task Write_that_waits_during_a_restore_is_authorized_against_the_restored_state() => RunAsync(async () =>
    {
        string web = await CreateSecretAsync(WebRules);
        (await RegisterAsync("a", "db")).Expect(200);
        byte[] snapshot = (await _client.Api.Get("/v1/snapshot")).Expect(200).Body;
        Assert.Equal(
            [200, 403, 200],
            await SendAsync(() => RegisterAsync("a", "web"), () => RegisterAsync("a", "web", web), () => _client.Api.Put("/v1/snapshot", snapshot)));
    });

    [Fact]
    public Task Coordinate_is_not_written_to_a_node_that_was_registered_after_the_update() => RunAsync(async () =>
    {
        const string Update = """{"Node":"app","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1,"Height":1}}""";
        string app = await CreateSecretAsync(AppRules);
        Assert.Equal([200, 200], await SendAsync(() => RegisterNodeAsync("APP", id: ""), () => _client.Api.Put($"/v1/coordinate/update?token={app}", Update)));
        await _cluster.Delay(TimeSpan.FromSeconds(10));
        (await _client.Api.Get("/v1/coordinate/node/APP")).Expect(404);
    });

    [Fact]
    public Task Conflicting_writes_keep_their_order_and_do_not_delay_other_services_of_their_node() => RunAsync(async () =>
    {
        Task<List<int>> conflicting = SendAsync([.. Enumerable.Range(0, 20).Select(i => (Func<Task<AgentResponse>>)(() => RegisterAsync("a", $"v{i}")))]);
        await _cluster.Delay(SyncTime);
        Assert.InRange(await MeasureSyncsAsync(node: "host"), 1, 2.5);
        Assert.All(await conflicting, static status => Assert.Equal(200, status));
        Assert.Equal("v19", _server.Server.Store.Current.NodeService("host", "a")!.Service);
    });

    [Fact]
    public Task Updates_of_one_instance_share_commits_and_keep_their_order() => RunAsync(async () =>
    {
        TimeSpan start = _cluster.Elapsed;
        await SendAsync([.. Enumerable.Range(1, 15).Select(port => (Func<Task<AgentResponse>>)(() => RegisterAsync("a", "web", port: port)))]);
        Assert.InRange((_cluster.Elapsed - start) / SyncTime, 2, 4.5);
        Assert.Equal(15, _server.Server.Store.Current.NodeService("host", "a")!.Port);
    });

    [Fact]
    public Task Services_of_a_new_node_wait_only_for_its_creation() => RunAsync(async () => Assert.InRange(await MeasureSyncsAsync(node: "new"), 2, 4.5));

    private Task RunAsync(Func<Task> test, int servers = 1) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        (_cluster, _server) = (cluster, (await AclCluster.StartAsync(cluster, servers))[0]);
        _client = await cluster.StartClientAsync([_server], AclCluster.Flag);
        (await RegisterNodeAsync("host", NodeId)).Expect(200);
        _server.DiskDelay = SyncTime;
        await test();
    });

    /// <summary>Registers many services concurrently, and returns the duration in syncs.</summary>
    private async Task<double> MeasureSyncsAsync(string node)
    {
        TimeSpan start = _cluster.Elapsed;
        await Task.WhenAll(Enumerable.Range(0, 50).Select(async i => (await RegisterAsync($"web-{i}", "web", node: node)).Expect(200)));
        return (_cluster.Elapsed - start) / SyncTime;
    }

    /// <summary>Sends requests in order, without waiting for their responses.</summary>
    private async Task<List<int>> SendAsync(params Func<Task<AgentResponse>>[] requests)
    {
        List<Task<AgentResponse>> sent = [];
        foreach (Func<Task<AgentResponse>> request in requests)
        {
            sent.Add(request());
            await _cluster.Delay(SyncTime / 20);
        }

        return [.. (await Task.WhenAll(sent)).Select(static response => response.Status)];
    }

    private async Task<string> CreateSecretAsync(string rules) => (await AclCluster.CreateTokenAsync(_client, rules)).Secret;

    private Task<AgentResponse> RegisterNodeAsync(string name, string id, string token = "") =>
        _client.Api.Put($"/v1/catalog/register?token={token}", $$"""{"Node":"{{name}}","ID":"{{id}}","Address":"10.1.0.1"}""");

    private Task<AgentResponse> RegisterAsync(string id, string name, string token = "", string node = "host", int port = 0) => _client.Api.Put(
        $"/v1/catalog/register?token={token}",
        $$"""{"Node":"{{node}}","ID":"{{(node == "host" ? NodeId : "")}}","Address":"10.1.0.1","Service":{"ID":"{{id}}","Service":"{{name}}","Port":{{port}} } }""");
}
