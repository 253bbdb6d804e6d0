using System.IO.Pipelines;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>Tests saving and restoring snapshots through a follower.</summary>
public sealed class ForwardedSnapshotTests : IAsyncLifetime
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
        _follower.Raft.LastContact = FakeConsensus.Ago(seconds: 2);
        _follower.Raft.KnownLeader = _follower.Know("n1", _port.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await _follower.DisposeAsync();
        await _port.DisposeAsync();
        await _leader.DisposeAsync();
    }

    [Fact]
    public async Task State_of_the_leader_is_saved_and_restored_through_the_follower()
    {
        await _leader.PutAsync("/v1/kv/kept", "1");
        (byte[] archive, HttpResponseMessage response) = await SaveAsync("");
        using (response)
        {
            Assert.Equal("0", response.Headers.GetValues("X-Consul-Lastcontact").Single());
            Assert.Equal("true", response.Headers.GetValues("X-Consul-Knownleader").Single());
        }

        await _leader.PutAsync("/v1/kv/kept", "2");
        Assert.Equal((200, ""), Both(await _follower.PutAsync("/v1/snapshot", archive)));
        Assert.Equal("1", (await _leader.GetAsync("/v1/kv/kept?raw")).Body);
        Assert.Equal((1, 0), (_leader.Retaken, _follower.Retaken));
    }

    [Fact]
    public async Task Large_snapshot_is_forwarded_in_both_directions()
    {
        byte[] noise = new byte[400_000];
        new Random(1).NextBytes(noise);
        for (int i = 0; i < 20; i++) await _leader.PutAsync($"/v1/kv/large/{i}", noise);
        (byte[] archive, HttpResponseMessage response) = await SaveAsync("");
        response.Dispose();
        Assert.True(archive.Length > 20 * noise.Length);
        await _leader.DeleteAsync("/v1/kv/large/?recurse");
        Assert.Equal((200, ""), Both(await _follower.PutAsync("/v1/snapshot", archive)));
        Assert.Equal(20, (await _leader.GetAsync("/v1/kv/large/?keys")).Json.GetArrayLength());
    }

    [Fact]
    public async Task Stale_snapshot_is_taken_on_the_follower()
    {
        await _leader.PutAsync("/v1/kv/only-there", "1");
        (byte[] archive, HttpResponseMessage response) = await SaveAsync("?stale");
        using (response) Assert.NotEqual("0", response.Headers.GetValues("X-Consul-Lastcontact").Single());
        Assert.Equal((200, ""), Both(await _follower.PutAsync("/v1/snapshot", archive)));
        Assert.Equal(404, (await _leader.GetAsync("/v1/kv/only-there")).Status);
    }

    /// <summary>The server's own state may be very old or empty, so it is used only when there is no leader.</summary>
    [Fact]
    public async Task Stale_snapshot_comes_from_the_leader_if_the_server_never_caught_up()
    {
        await using TestServer started = await TestServer.StartAsync(name: "n3");
        await started.Commands.ProposeAsync(new KvsRequest { Op = KvsOp.Set, DirEnt = new() { Key = "old"u8.ToArray() } });
        started.Raft.IsBehind = true;
        started.Raft.Role = RaftRole.Follower;
        started.Raft.KnownLeader = started.Know("n1", _port.Address);
        await _leader.PutAsync("/v1/kv/new", "1");
        byte[] leaders = await started.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot?stale", UriKind.Relative));
        started.Raft.KnownLeader = "";
        byte[] own = await started.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot?stale", UriKind.Relative));
        Assert.Equal((200, ""), Both(await _leader.PutAsync("/v1/snapshot", own)));
        Assert.Equal(404, (await _leader.GetAsync("/v1/kv/new")).Status);
        Assert.Equal((200, ""), Both(await _leader.PutAsync("/v1/snapshot", leaders)));
        Assert.Equal(200, (await _leader.GetAsync("/v1/kv/new")).Status);
    }

    [Fact]
    public async Task Leader_errors_are_returned_unchanged()
    {
        Reply rejected = await _follower.PutAsync("/v1/snapshot", Encoding.ASCII.GetBytes("no archive"));
        Assert.Equal(500, rejected.Status);
        Assert.StartsWith("failed to decompress snapshot: ", rejected.Body, StringComparison.Ordinal);
        _leader.Raft.VerifyError = "not now";
        Assert.Equal((500, "not now"), Both(await _follower.GetAsync("/v1/snapshot")));
        Assert.Equal((500, "stale not allowed for restore"), Both(await _follower.PutAsync("/v1/snapshot?stale", "x")));
    }

    [Fact]
    public async Task Denied_restore_reports_the_denial_although_the_snapshot_never_ends()
    {
        await using TestServer leader = await TestServer.StartAsync(access: new() { Enabled = true, DefaultPolicy = "deny" });
        await using TestPort port = TestPort.Open(leader);
        _follower.Raft.KnownLeader = _follower.Know("n3", port.Address);
        await using FileStream endless = File.OpenRead("/dev/zero");
        var request = new DcSpecificRequest { Datacenter = "dc1", Token = Guid.NewGuid().ToString() };
        Assert.Equal("ACL not found", (await _follower.Services.Snapshots.RestoreAsync(request, endless).AsTask().WaitAsync(Until.Deadline)).Error);
    }

    [Fact]
    public async Task Restore_ends_when_the_snapshot_cannot_be_read()
    {
        var source = new Pipe();
        await source.Writer.CompleteAsync(new IOException("the client went away"));
        var request = new DcSpecificRequest { Datacenter = "dc1" };
        Assert.Equal(
            "the client went away",
            (await _follower.Services.Snapshots.RestoreAsync(request, source.Reader.AsStream()).AsTask().WaitAsync(Until.Deadline)).Error);
    }

    [Fact]
    public async Task Snapshot_requests_do_not_wait_for_a_leader()
    {
        var time = new JumpingTime();
        await using TestServer server = await TestServer.StartAsync(time: time, name: "n2");
        server.Raft.Role = RaftRole.Follower;
        Assert.Equal((500, "No cluster leader"), Both(await server.GetAsync("/v1/snapshot")));
        server.Raft.KnownLeader = "127.0.0.9:8300";
        Assert.Equal((500, "Raft leader not found in server lookup mapping"), Both(await server.GetAsync("/v1/snapshot")));
        server.Raft.KnownLeader = server.Know("n1", Loopback.ClosedPort());
        Assert.EndsWith("connect: connection refused", (await server.GetAsync("/v1/snapshot")).Body, StringComparison.Ordinal);
        Assert.Equal(0, time.Pauses);
    }

    private async Task<(byte[] Archive, HttpResponseMessage Response)> SaveAsync(string query)
    {
        HttpResponseMessage response = await _follower.Http.Client.GetAsync(new Uri("/v1/snapshot" + query, UriKind.Relative));
        Assert.Equal(200, (int)response.StatusCode);
        return (await response.Content.ReadAsByteArrayAsync(), response);
    }

    private static (int Status, string Body) Both(Reply reply) => (reply.Status, reply.Body);
}
