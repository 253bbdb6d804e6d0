using System.Net;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>Tests forwarding from a server in one datacenter to another datacenter, which has its own state.</summary>
public sealed class DatacenterTests : IAsyncLifetime
{
    private TestServer _here = null!;
    private TestServer _there = null!;
    private TestPort _port = null!;

    public async ValueTask InitializeAsync()
    {
        _here = await TestServer.StartAsync();
        _there = await TestServer.StartAsync(name: "n2", datacenter: "dc2");
        _port = TestPort.Open(_there);
    }

    public async ValueTask DisposeAsync()
    {
        await _here.DisposeAsync();
        await _port.DisposeAsync();
        await _there.DisposeAsync();
    }

    [Fact]
    public async Task Rpcs_for_another_datacenter_are_forwarded()
    {
        Reach("s1", _port.Address);
        Assert.Equal((200, "true"), Both(await _here.PutAsync("/v1/kv/a?dc=dc2&flags=7", "one")));
        Assert.Equal(404, (await _here.GetAsync("/v1/kv/a")).Status);
        Assert.Equal("one", (await _there.GetAsync("/v1/kv/a?raw")).Body);
        string[] paths =
        [
            "/v1/kv/a", "/v1/kv/?recurse", "/v1/kv/?keys", "/v1/kv/none", "/v1/catalog/nodes", "/v1/catalog/services", "/v1/health/node/n1",
            "/v1/health/state/any", "/v1/session/list", "/v1/status/leader", "/v1/status/peers", "/v1/operator/raft/configuration",
            "/v1/coordinate/nodes", "/v1/catalog/nodes?filter=x",
        ];
        foreach (string path in paths)
        {
            Reply direct = await _there.GetAsync(path);
            Reply forwarded = await _here.GetAsync(path + (path.Contains('?') ? "&" : "?") + "dc=dc2");
            Assert.Equal(direct.Status, forwarded.Status);
            Assert.Equal(direct.Status == 500 ? RpcErrors.MakingCallPrefix + direct.Body : direct.Body, forwarded.Body);
            Assert.Equal(direct.Header("X-Consul-Index"), forwarded.Header("X-Consul-Index"));
        }

        Reply transaction = await _here.PutAsync("/v1/txn?dc=dc2", """[{"KV":{"Verb":"get","Key":"a"}}]""");
        Assert.Equal((await _there.PutAsync("/v1/txn", """[{"KV":{"Verb":"get","Key":"a"}}]""")).Body, transaction.Body);
        // The only local write is the registration of this server's node.
        Assert.Equal(1, _here.Raft.Proposals);
        Assert.Empty(_here.Datacenters.Failed);
    }

    [Fact]
    public async Task Blocking_query_blocks_in_the_remote_datacenter()
    {
        Reach("s1", _port.Address);
        await _there.PutAsync("/v1/kv/a", "1");
        ulong index = (await _here.GetAsync("/v1/kv/a?dc=dc2")).Index;
        Task<Reply> waiting = _here.GetAsync($"/v1/kv/a?dc=dc2&raw&index={index}&wait=60s");
        await Until.True(() => _port.InFlight > 0);
        await _there.PutAsync("/v1/kv/a", "2");
        Assert.Equal("2", (await waiting.WaitAsync(TimeSpan.FromSeconds(30))).Body);
    }

    [Fact]
    public async Task Unknown_and_unreachable_datacenters_have_different_errors()
    {
        Assert.Equal((500, "No path to datacenter"), Both(await _here.GetAsync("/v1/kv/a?dc=dc9")));
        Reach("s1", _port.Address);
        _here.Datacenters.Offline.Add("dc2");
        Assert.Equal((500, "Remote DC has no server currently reachable"), Both(await _here.PutAsync("/v1/kv/a?dc=dc2", "1")));
        Assert.Equal((500, "No path to datacenter"), Both(await _here.GetAsync("/v1/snapshot?dc=dc2")));
    }

    /// <summary>No server received the request, so a write is as safe to retry as a read.</summary>
    [Fact]
    public async Task Unsent_rpc_is_retried_on_the_next_server()
    {
        Reach("dead", Loopback.ClosedPort());
        Reach("s1", _port.Address);
        Assert.Equal((200, "true"), Both(await _here.PutAsync("/v1/kv/a?dc=dc2", "1")));
        Assert.Equal(["dead"], _here.Datacenters.Failed);
        Assert.Equal("1", (await _here.GetAsync("/v1/kv/a?dc=dc2&raw")).Body);
    }

    [Fact]
    public async Task Last_error_is_returned_when_no_server_is_reachable()
    {
        Reach("dead", Loopback.ClosedPort());
        Reach("gone", Loopback.ClosedPort());
        Reply rejected = await _here.GetAsync("/v1/kv/a?dc=dc2");
        Assert.Equal(500, rejected.Status);
        Assert.StartsWith("rpc error getting client: failed to get conn: dial tcp ", rejected.Body, StringComparison.Ordinal);
        Assert.Equal(["dead", "gone"], _here.Datacenters.Failed);
    }

    [Fact]
    public async Task Write_leaves_its_datacenter_without_an_automatic_id_and_only_if_no_attempt_was_applied()
    {
        Reach("s1", _port.Address);
        var id = new WriteId { High = 1, Low = 1, Age = 5 };
        var write = new KvsRequest { Datacenter = "dc2", Op = KvsOp.Set, DirEnt = new DirEntry { Key = "a"u8.ToArray() }, WriteId = id };
        RpcResult<bool> unknown = await _here.PortServices.CallAsync(KvsMethods.Apply, write with { WriteId = id with { MayBeApplied = true } });
        Assert.StartsWith("the outcome of the write is unknown", unknown.Error, StringComparison.Ordinal);
        Assert.Equal(404, (await _there.GetAsync("/v1/kv/a")).Status);

        Assert.Null((await _here.PortServices.CallAsync(KvsMethods.Apply, write)).Error);
        Assert.Equal((200, 0), ((await _there.GetAsync("/v1/kv/a")).Status, _there.Levels.Level));
    }

    [Fact]
    public async Task Broken_connection_retries_a_read_on_the_next_server_but_never_a_write()
    {
        int writes = 0;
        var never = new TaskCompletionSource<RpcResult<bool>>();
        var neverRead = new TaskCompletionSource<RpcResult<KvRow?>>();
        var started = new SemaphoreSlim(0);
        TestPort dying = TestPort.Open(new MethodTable()
            .Serve(KvsMethods.Apply, _ =>
            {
                writes++;
                started.Release();
                return new ValueTask<RpcResult<bool>>(never.Task);
            })
            .Serve(KvsMethods.Get, _ =>
            {
                started.Release();
                return new ValueTask<RpcResult<KvRow?>>(neverRead.Task);
            }));
        await _there.PutAsync("/v1/kv/a", "there");
        Reach("dying", dying.Address);
        Reach("s1", _port.Address);
        Task<Reply> write = _here.PutAsync("/v1/kv/b?dc=dc2", "1");
        Task<Reply> read = _here.GetAsync("/v1/kv/a?dc=dc2&raw");
        await started.WaitAsync();
        await started.WaitAsync();
        await dying.DisposeAsync();
        Assert.Equal((200, "there"), Both(await read.WaitAsync(TimeSpan.FromSeconds(30))));
        Assert.Equal((500, "rpc error making call: EOF"), Both(await write.WaitAsync(TimeSpan.FromSeconds(30))));
        Assert.Equal(1, writes);
        Assert.Equal(404, (await _there.GetAsync("/v1/kv/b")).Status);
        never.SetResult(default);
        neverRead.SetResult(default);
    }

    [Fact]
    public async Task Server_without_a_leader_is_skipped_next_time()
    {
        Reach("s1", _port.Address);
        await _there.PutAsync("/v1/kv/a", "old");
        Assert.Equal(200, (await _there.GetAsync("/v1/kv/a")).Status);
        _there.Raft.Role = RaftRole.Follower;
        Assert.Equal((500, "rpc error making call: No cluster leader"), Both(await _here.GetAsync("/v1/kv/a?dc=dc2&consistent")));
        Assert.Equal(["s1"], _here.Datacenters.Unable);
        Assert.Equal((200, "old"), Both(await _here.GetAsync("/v1/kv/a?raw&dc=dc2&stale")));
    }

    [Fact]
    public async Task Snapshots_are_forwarded_in_both_directions()
    {
        Reach("dead", Loopback.ClosedPort());
        Reach("s1", _port.Address);
        await _there.PutAsync("/v1/kv/a", "1");
        byte[] archive = await _here.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot?dc=dc2", UriKind.Relative));
        await _there.PutAsync("/v1/kv/a", "2");
        Assert.Equal((200, ""), Both(await _here.PutAsync("/v1/snapshot?dc=dc2", archive)));
        Assert.Equal("1", (await _there.GetAsync("/v1/kv/a?raw")).Body);
        Assert.Equal(404, (await _here.GetAsync("/v1/kv/a")).Status);
        Reply rejected = await _here.PutAsync("/v1/snapshot?dc=dc2", Encoding.ASCII.GetBytes("no archive"));
        Assert.StartsWith("failed to decompress snapshot: ", rejected.Body, StringComparison.Ordinal);
    }

    private void Reach(string node, IPEndPoint address) => _here.Datacenters.Add("dc2", node, address);

    private static (int Status, string Body) Both(Reply reply) => (reply.Status, reply.Body);
}
