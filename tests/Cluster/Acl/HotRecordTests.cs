using System.Text.Json;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Many writes to one record, on a slow disk.</summary>
public sealed class HotRecordTests
{
    private const int Writes = 30;
    private const string NodeRules = """node "host" { policy = "write" }""";
    private const string ServiceRules = """service "web" { policy = "write" intentions = "write" } query "web" { policy = "write" }""";
    private const string EntryPath = "/v1/config/service-defaults/web", IntentionPath = "/v1/connect/intentions/exact?destination=web";

    private static readonly TimeSpan SyncTime = TimeSpan.FromMilliseconds(200);

    private VirtualCluster _cluster = null!;
    private ClusterAgent _leader = null!, _client = null!;

    private ClusterState State => _leader.Server.Store.Current;

    [Theory]
    [InlineData("config entry")]
    [InlineData("intentions")]
    [InlineData("node")]
    [InlineData("service")]
    [InlineData("check")]
    [InlineData("prepared query")]
    public Task Writes_of_several_tokens_share_commits_and_keep_their_order(string record) => RunAsync(async () =>
    {
        string[] tokens = [await CreateSecretAsync(NodeRules + ServiceRules), await CreateSecretAsync(NodeRules + ServiceRules), ""];
        const string Query = """{"Name":"web","Service":{"Service":"web"}}""";
        string query = "/v1/query/" + (await _client.Api.Post("/v1/query", Query)).Expect(200).Json.GetProperty("ID").GetString();
        (string Path, Func<int, Task<AgentResponse>> Write) hot = record switch
        {
            "config entry" => (EntryPath, i => PutEntryAsync($"v{i}", tokens[i % 3])),
            "intentions" => ($"{IntentionPath}&source=a", i => PutIntentionAsync("a", $"v{i}", tokens[i % 3])),
            "node" => ("/v1/catalog/node/host", i => RegisterAsync(new { Node = "host", Address = $"v{i}" }, tokens[i % 3])),
            "service" => ("/v1/catalog/service/web", i => i % 2 == 0
                ? _client.Api.Put($"/v1/catalog/deregister?token={tokens[i % 3]}", """{"Node":"host","ServiceID":"a"}""")
                : PutServiceAsync($"v{i}", tokens[i % 3])),
            "check" => ("/v1/health/checks/web", i => PutCheckAsync(i % 2 == 0 ? "critical" : "passing", $"v{i}", tokens[i % 3])),
            _ => (query, i => _client.Api.Put(
                $"{query}?token={tokens[i % 3]}", JsonSerializer.Serialize(new { Name = "web", Service = new { Service = $"v{i}" } }))),
        };
        TimeSpan start = _cluster.Elapsed;
        Assert.All(await SendAsync(Writes, hot.Write), static status => Assert.Equal(200, status));
        Assert.InRange((_cluster.Elapsed - start) / SyncTime, 1, 3.5);
        Assert.Contains($"\"v{Writes - 1}\"", (await _client.Api.Get(hot.Path)).Expect(200).Text, StringComparison.Ordinal);
    });

    [Fact]
    public Task Concurrent_intentions_of_one_destination_are_all_stored() => RunAsync(async () =>
    {
        await SendAsync(Writes, i => PutIntentionAsync($"s{i}", ""));
        Assert.Equal(Writes, State.Intentions(null).Value.Count);
    });

    [Fact]
    public Task Write_that_matches_the_state_undoes_a_pending_write() => RunAsync(async () =>
    {
        await SendAsync(() => PutIntentionAsync("a", ""), () => _client.Api.Delete($"{IntentionPath}&source=a"));
        Assert.Empty(State.Intentions(null).Value);
        await SendAsync(() => PutEntryAsync("first"), () => _client.Api.Delete(EntryPath));
        (await _client.Api.Get(EntryPath)).Expect(404);
        await PutEntryAsync("first");
        await SendAsync(() => PutEntryAsync("second"), () => PutEntryAsync("first"));
        Assert.Contains("first", (await _client.Api.Get(EntryPath)).Text, StringComparison.Ordinal);
    });

    [Fact]
    public Task Stream_of_equal_config_entries_stops_reaching_the_log() => RunAsync(async () =>
    {
        Task stream = SendAsync(Writes, _ => PutEntryAsync("same"), interval: SyncTime / 4);
        await _cluster.Delay(4 * SyncTime);
        string settled = (await _client.Api.Get(EntryPath)).Expect(200).Text;
        await stream;
        Assert.Equal(settled, (await _client.Api.Get(EntryPath)).Text);
    });

    [Fact]
    public Task Writes_that_depend_on_more_than_the_owner_wait_for_pending_writes() => RunAsync(async () =>
    {
        string node = await CreateSecretAsync(NodeRules), web = await CreateSecretAsync(ServiceRules);
        Assert.Equal([200, 403], await SendAsync(() => PutCheckAsync("critical", ""), () => PutCheckAsync("critical", "changed", node)));
        Assert.Equal([200, 403], await SendAsync(() => PutEntryAsync("", name: "WEB"), () => PutEntryAsync("", web)));

        const string Permissive = """{"Kind":"service-defaults","Name":"db","MutualTLSMode":"permissive"}""";
        (await _client.Api.Put("/v1/config", """{"Kind":"mesh","AllowEnablingPermissiveMutualTLS":true}""")).Expect(200);
        (await _client.Api.Put("/v1/config", Permissive)).Expect(200);
        (await _client.Api.Delete("/v1/config/mesh/mesh")).Expect(200);
        List<int> statuses = await SendAsync(() => PutEntryAsync("", name: "db"), () => _client.Api.Put("/v1/config", Permissive));
        Assert.Equal([true, false], statuses.Select(static status => status == 200));
    });

    [Fact]
    public Task Stream_of_shared_writes_does_not_starve_an_exclusive_write() => RunAsync(async () =>
    {
        Task stream = SendAsync(Writes, i => PutEntryAsync($"v{i}"), interval: SyncTime / 3);
        await _cluster.Delay(SyncTime);
        TimeSpan start = _cluster.Elapsed;
        (await PutEntryAsync("", name: "WEB")).Expect(200);
        Assert.InRange((_cluster.Elapsed - start) / SyncTime, 1, 3.5);
        await stream;
    });

    [Theory]
    [InlineData("leader")]
    [InlineData("follower")]
    [InlineData("client of a follower")]
    public Task Waiting_writes_are_dropped_when_their_callers_have_left(string entry) => RunAsync(async () =>
    {
        ClusterAgent follower = _cluster.FindFollower(_leader), agent = entry == "leader" ? _leader : entry == "follower" ? follower : _client;
        if (agent == _client) _cluster.Network.CutLink(_client, _leader);
        string path = $"/v1/acl/token/{(await AclCluster.CreateTokenAsync(agent, NodeRules)).Accessor}";
        using var leaving = new CancellationTokenSource();
        Task[] abandoned = [.. Enumerable.Range(0, Writes).Select(_ => agent.Http.PutAsync(path, new StringContent("{}"), leaving.Token))];
        await _cluster.Delay(SyncTime / 2);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(abandoned));
        TimeSpan start = _cluster.Elapsed;
        (await agent.Api.Put(path, "{}")).Expect(200);
        Assert.InRange((_cluster.Elapsed - start).TotalSeconds, 0.9, 2);
    }, servers: 3);

    [Fact]
    public Task Caller_that_has_only_half_closed_receives_the_reply_of_a_slow_write() => RunAsync(async () =>
    {
        ClusterAgent follower = _cluster.FindFollower(_leader);
        foreach (ClusterAgent server in _cluster.RunningServers()) server.DiskDelay = 2 * SyncTime;
        List<Task<RpcResult<bool>>> sent = [];
        // The second write waits for its turn for at most two syncs, which is below the limit for a caller that has left.
        foreach (string name in (string[])["new", "NEW"])
        {
            var request = new RegisterRequest { Node = name, Address = "10.1.0.2", Token = AclCluster.Management, CallerLeft = new(canceled: true) };
            sent.Add(follower.Server.Services.CallAsync(CatalogMethods.Register, request).AsTask());
        }

        Assert.All(await Task.WhenAll(sent), static result => Assert.Null(result.Error));
        await _cluster.PutAsync(follower, "key", "the half-closed streams are not reused");
    }, servers: 3);

    private Task RunAsync(Func<Task> test, int servers = 1) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent[] all = await AclCluster.StartAsync(cluster, servers);
        (_cluster, _leader) = (cluster, await cluster.AgreeOnLeaderAsync(servers));
        _client = await cluster.StartClientAsync(all, AclCluster.Flag);
        (await PutServiceAsync("")).Expect(200);
        (await PutCheckAsync("passing", "")).Expect(200);
        foreach (ClusterAgent server in all) server.DiskDelay = SyncTime;
        await test();
    });

    /// <summary>Sends requests in order, without waiting for their responses.</summary>
    private async Task<List<int>> SendAsync(int count, Func<int, Task<AgentResponse>> send, TimeSpan? interval = null)
    {
        List<Task<AgentResponse>> sent = [];
        for (int i = 0; i < count; i++)
        {
            sent.Add(send(i));
            await _cluster.Delay(interval ?? SyncTime / 40);
        }

        return [.. (await Task.WhenAll(sent)).Select(static response => response.Status)];
    }

    private Task<List<int>> SendAsync(params Func<Task<AgentResponse>>[] requests) => SendAsync(requests.Length, i => requests[i]());

    private async Task<string> CreateSecretAsync(string rules) => (await AclCluster.CreateTokenAsync(_client, rules)).Secret;

    private Task<AgentResponse> PutEntryAsync(string value, string token = "", string name = "web") => _client.Api.Put(
        $"/v1/config?token={token}", JsonSerializer.Serialize(new { Kind = "service-defaults", Name = name, Meta = new { value } }));

    private Task<AgentResponse> PutIntentionAsync(string source, string value, string token = "") =>
        _client.Api.Put($"{IntentionPath}&source={source}&token={token}", $$"""{"Action":"allow","Description":"{{value}}"}""");

    private Task<AgentResponse> PutServiceAsync(string value, string token = "") =>
        RegisterAsync(new { Node = "host", Address = "10.1.0.1", Service = new { ID = "a", Service = "web", Meta = new { value } } }, token);

    private Task<AgentResponse> PutCheckAsync(string status, string value, string token = "") => RegisterAsync(
        new { Node = "host", Address = "10.1.0.1", Check = new { Name = "c", ServiceID = "a", Status = status, Output = value } }, token);

    private Task<AgentResponse> RegisterAsync(object body, string token) =>
        _client.Api.Put($"/v1/catalog/register?token={token}", JsonSerializer.Serialize(body));
}
