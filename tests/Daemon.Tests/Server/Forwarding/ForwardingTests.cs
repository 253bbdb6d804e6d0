using System.Net.Sockets;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>
/// Tests a follower and its known leader. Each has a separate state, so a response shows which server handled the request.
/// </summary>
public sealed class ForwardingTests : IAsyncLifetime
{
    private TestServer _leader = null!;
    private TestServer _follower = null!;
    private TestPort _port = null!;

    public async ValueTask InitializeAsync()
    {
        _leader = await TestServer.StartAsync();
        _port = TestPort.Open(_leader);
        _follower = await TestServer.StartAsync(name: "n2");
        _follower.Raft.Role = RaftRole.Follower;
        _follower.Raft.LastContact = FakeConsensus.Ago(seconds: 0);
        _follower.Raft.KnownLeader = _follower.Know("n1", _port.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await _follower.DisposeAsync();
        await _port.DisposeAsync();
        await _leader.DisposeAsync();
    }

    [Fact]
    public async Task Writes_and_reads_are_forwarded_to_the_leader()
    {
        Assert.Equal((200, "true"), Both(await _follower.PutAsync("/v1/kv/a?flags=7", "one")));
        Assert.Equal("one", (await _leader.GetAsync("/v1/kv/a?raw")).Body);
        string[] paths = ["/v1/kv/a", "/v1/kv/?recurse", "/v1/kv/?keys", "/v1/catalog/nodes", "/v1/health/node/n1", "/v1/kv/none"];
        foreach (string path in paths)
        {
            foreach (string mode in new[] { "", "consistent" })
            {
                string target = path + (path.Contains('?') ? "&" : "?") + mode;
                Reply forwarded = await _follower.GetAsync(target);
                Reply direct = await _leader.GetAsync(target);
                Assert.Equal(Both(direct), Both(forwarded));
                Assert.Equal(Meta(direct), Meta(forwarded));
            }
        }

        Reply transaction = await _follower.PutAsync(
            "/v1/txn", """[{"KV":{"Verb":"set","Key":"b","Value":"Yg=="}},{"KV":{"Verb":"get","Key":"a"}}]""");
        Assert.Equal(200, transaction.Status);
        Assert.Equal("b", (await _leader.GetAsync("/v1/kv/b?raw")).Body);
        Assert.Equal((200, "true"), Both(await _follower.DeleteAsync("/v1/kv/a")));
        Assert.Equal(404, (await _leader.GetAsync("/v1/kv/a")).Status);
        Assert.Equal(1, _follower.Raft.Proposals);
    }

    [Fact]
    public async Task Session_timers_run_on_the_leader()
    {
        string session = await _follower.CreateSessionAsync("""{"TTL":"10s"}""");
        Assert.Equal([session], _leader.Reset);
        Reply renewed = await _follower.PutAsync("/v1/session/renew/" + session);
        Assert.Equal(session, renewed.Json[0].GetProperty("ID").GetString());
        Assert.Equal([session, session], _leader.Reset);
        Assert.Equal((200, "true"), Both(await _follower.PutAsync($"/v1/kv/lock?acquire={session}", "1")));
        Assert.Equal((200, "true"), Both(await _follower.PutAsync("/v1/session/destroy/" + session)));
        Assert.Equal([session], _leader.Cleared);
        Assert.Empty(_follower.Reset);
    }

    [Fact]
    public async Task Coordinates_are_collected_by_the_leader()
    {
        const string Position = """{"Node":"n1","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1,"Adjustment":0,"Height":0.1}}""";
        Assert.Equal(200, (await _follower.PutAsync("/v1/coordinate/update", Position)).Status);
        await _leader.Coordinates.FlushAsync();
        Assert.Equal(1, (await _follower.GetAsync("/v1/coordinate/node/n1")).Json.GetArrayLength());
    }

    [Fact]
    public async Task Leader_errors_get_one_prefix_per_forwarding_hop()
    {
        Reply created = await _follower.PutAsync("/v1/session/create", """{"Node":"nobody"}""");
        Assert.Equal((500, "rpc error making call: apply failed: Missing node registration"), Both(created));
        await using var port = TestPort.Open(_follower);
        await using TestServer third = await TestServer.StartAsync(name: "n3");
        third.Raft.Role = RaftRole.Follower;
        third.Raft.KnownLeader = third.Know("n2", port.Address);
        var request = new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [] } };
        RpcResult<bool> rejected = await third.PortServices.CallAsync(KvsMethods.Apply, request);
        Assert.Equal("rpc error making call: rpc error making call: Must provide key", rejected.Error);
    }

    [Theory]
    [InlineData("fwd-kvs-apply.hex")]
    [InlineData("fwd-error.hex")]
    public async Task Caller_of_a_follower_sees_the_recorded_bytes(string file)
    {
        await using var port = TestPort.Open(_follower);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(port.Address);
        string[] lines = await File.ReadAllLinesAsync(Path.Combine(AppContext.BaseDirectory, "Vectors", "rpc", file));
        foreach (string line in lines.TakeWhile(static line => !line.Contains("flags=FIN", StringComparison.Ordinal)))
        {
            if (line.StartsWith("C ", StringComparison.Ordinal)) await socket.SendAsync(Convert.FromHexString(line[2..]));
            if (!line.StartsWith("S ", StringComparison.Ordinal)) continue;
            byte[] response = new byte[(line.Length - 2) / 2];
            for (int read = 0; read < response.Length;)
            {
                int some = await socket.ReceiveAsync(response.AsMemory(read)).AsTask().WaitAsync(Until.Deadline);
                Assert.NotEqual(0, some);
                read += some;
            }

            Assert.Equal(line[2..].ToUpperInvariant(), Convert.ToHexString(response));
        }
    }

    [Fact]
    public async Task Stale_reads_are_served_locally_and_report_last_contact()
    {
        await _leader.PutAsync("/v1/kv/a", "new");
        Assert.Equal(404, (await _follower.GetAsync("/v1/kv/a?stale")).Status);
        _follower.Raft.LastContact = FakeConsensus.Ago(seconds: 3);
        Reply stale = await _follower.GetAsync("/v1/catalog/nodes?stale");
        Assert.InRange(int.Parse(stale.Header("X-Consul-Lastcontact")!), 3000, 60_000);
        Assert.Equal(("true", "stale"), (stale.Header("X-Consul-Knownleader"), stale.Header("X-Consul-Effective-Consistency")));
        _follower.Raft.KnownLeader = "";
        stale = await _follower.GetAsync("/v1/catalog/nodes?stale");
        Assert.Equal((200, "false"), (stale.Status, stale.Header("X-Consul-Knownleader")));
    }

    [Theory]
    [InlineData("/v1/kv/a")]
    [InlineData("/v1/kv/?recurse")]
    [InlineData("/v1/kv/?keys")]
    [InlineData("/v1/catalog/nodes")]
    [InlineData("/v1/catalog/services")]
    [InlineData("/v1/catalog/service/a")]
    [InlineData("/v1/catalog/node/a")]
    [InlineData("/v1/catalog/node-services/a")]
    [InlineData("/v1/health/node/a")]
    [InlineData("/v1/health/checks/a")]
    [InlineData("/v1/health/state/any")]
    [InlineData("/v1/health/service/a")]
    [InlineData("/v1/session/list")]
    [InlineData("/v1/session/node/a")]
    [InlineData("/v1/session/info/11111111-2222-3333-4444-555555555555")]
    [InlineData("/v1/coordinate/nodes")]
    public async Task Read_older_than_max_stale_is_forwarded_to_the_leader(string path)
    {
        _follower.Raft.LastContact = FakeConsensus.Ago(seconds: 3);
        string and = path.Contains('?') ? "&" : "?";
        Reply old = await _follower.GetAsync($"{path}{and}max_stale=100s");
        Assert.NotEqual("0", old.Header("X-Consul-Lastcontact"));
        Reply current = await _follower.GetAsync($"{path}{and}max_stale=1s");
        Assert.Equal("0", current.Header("X-Consul-Lastcontact"));
        if (current.Header("X-Consul-Effective-Consistency") is { } mode) Assert.Equal("leader", mode);
        if (old.Header("X-Consul-Effective-Consistency") is { } requested) Assert.Equal("stale", requested);
    }

    [Fact]
    public async Task Discovery_max_stale_is_honored()
    {
        _follower.Http.Server.Reload(new Daemon.Http.HttpOptions
        {
            Http = new() { DiscoveryMaxStale = TimeSpan.FromMinutes(1) },
            Node = new() { Datacenter = "dc1", Name = "n2" },
        });
        Reply fresh = await _follower.GetAsync("/v1/health/state/any");
        Assert.Equal("stale", fresh.Header("X-Consul-Effective-Consistency"));
        _follower.Raft.LastContact = FakeConsensus.Ago(seconds: 120);
        Assert.Equal("leader", (await _follower.GetAsync("/v1/health/state/any")).Header("X-Consul-Effective-Consistency"));
        Assert.Equal("0", (await _follower.GetAsync("/v1/kv/?keys")).Header("X-Consul-Lastcontact"));
    }

    [Fact]
    public async Task Consistent_read_is_confirmed_by_the_leader()
    {
        _leader.Raft.VerifyError = "leadership lost while verifying";
        Reply rejected = await _follower.GetAsync("/v1/kv/a?consistent");
        Assert.Equal((500, "rpc error making call: leadership lost while verifying"), Both(rejected));
        Assert.Equal(404, (await _follower.GetAsync("/v1/kv/a")).Status);
    }

    [Fact]
    public async Task Watch_through_the_follower_blocks_on_the_leader()
    {
        await _follower.PutAsync("/v1/kv/a", "1");
        ulong index = (await _follower.GetAsync("/v1/kv/a")).Index;
        Task<Reply> watch = _follower.GetAsync($"/v1/kv/a?raw&index={index}&wait=60s");
        await Until.True(() => _leader.Store.Watches.Sleeping == 1, "the watch sleeps at the leader");
        await _follower.PutAsync("/v1/kv/a", "2");
        Reply woken = await watch.WaitAsync(Until.Deadline);
        Assert.Equal("2", woken.Body);
        Assert.True(woken.Index > index);
    }

    [Fact]
    public async Task Watch_of_a_disconnected_client_is_cancelled()
    {
        await _follower.PutAsync("/v1/kv/a", "1");
        ulong index = (await _follower.GetAsync("/v1/kv/a")).Index;
        using (Socket socket = await _follower.Http.ConnectAsync())
        {
            await socket.SendAsync(Encoding.ASCII.GetBytes($"GET /v1/kv/a?index={index} HTTP/1.1\r\nHost: x\r\n\r\n"));
            await Until.True(() => _leader.Store.Watches.Sleeping == 1, "the watch sleeps at the leader");
        }

        await Until.True(() => _leader.Store.Watches.Sleeping == 0, "the watch ends at the leader");
        using var aborted = new CancellationTokenSource();
        var request = new KeyRequest { Key = "a"u8.ToArray(), MinQueryIndex = index, Cancellation = aborted.Token };
        ValueTask<RpcResult<KvRow?>> watch = _follower.Services.CallAsync(KvsMethods.Get, request);
        await Until.True(() => _leader.Store.Watches.Sleeping == 1, "the second watch sleeps at the leader");
        await aborted.CancelAsync();
        RpcResult<KvRow?> ended = await watch.AsTask().WaitAsync(Until.Deadline);
        Assert.Equal("rpc error making call: context canceled", ended.Error);
        await Until.True(() => _leader.Store.Watches.Sleeping == 0 && _port.InFlight == 0, "the watches are over");
        await _follower.PutAsync("/v1/kv/a", "2");
        Assert.Equal("2", (await _follower.GetAsync("/v1/kv/a?raw")).Body);
    }

    [Fact]
    public async Task Status_is_served_from_the_follower_state()
    {
        Assert.Equal($"\"{_follower.Raft.KnownLeader}\"", (await _follower.GetAsync("/v1/status/leader")).Body);
        Assert.Equal($"[\"{FakeConsensus.LeaderAddress}\"]", (await _follower.GetAsync("/v1/status/peers")).Body);
    }

    private static (int Status, string Body) Both(Reply reply) => (reply.Status, reply.Body);

    private static string Meta(Reply reply) => string.Join(' ', new[]
    {
        "X-Consul-Index", "X-Consul-Knownleader", "X-Consul-Lastcontact", "X-Consul-Query-Backend", "X-Consul-Effective-Consistency",
    }.Select(reply.Header));
}
