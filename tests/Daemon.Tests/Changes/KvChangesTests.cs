using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.State;
using static Consul.Fast.Daemon.Tests.Changes.ChangeText;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>The <c>KVS.Changes</c> RPC and its HTTP form.</summary>
public sealed class KvChangesTests : IAsyncLifetime
{
    private const int LargeValue = 400 * 1024;

    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task Responses_are_objects_with_the_contents_or_the_commits()
    {
        Reply empty = await _server.GetAsync("/v1/kv/a/1?changes");
        Assert.Equal((200, """{"Index":1,"View":"all","Resync":true,"More":false,"Entries":[],"Commits":[]}"""), (empty.Status, empty.Body));
        await _server.PutAsync("/v1/kv/a/1", "x");
        await _server.PutAsync("/v1/kv/b", "x");
        await _server.PutAsync("/v1/txn", """[{"KV":{"Verb":"delete-tree","Key":"a/"}},{"KV":{"Verb":"set","Key":"a/2","Value":"eQ=="}}]""");

        const string Entry = """{"LockIndex":0,"Key":"a/2","Flags":0,"Value":"eQ==","CreateIndex":4,"ModifyIndex":4}""";
        Reply delta = await _server.GetAsync("/v1/kv/a/?recurse&changes&index=2&view=all");
        Assert.Equal(4UL, delta.Index);
        Assert.Equal(
            """{"Index":4,"View":"all","Resync":false,"More":false,"Entries":[],"Commits":[{"Index":4,"Changes":["""
            + """{"Key":"a/1","Entry":null},{"Key":"a/2","Entry":""" + Entry + "}]}]}",
            delta.Body);
        Assert.Equal(
            """{"Index":4,"View":"all","Resync":true,"More":false,"Entries":[""" + Entry + """],"Commits":[]}""",
            (await _server.GetAsync("/v1/kv/a/?recurse&changes&index=0")).Body);
        Assert.Equal(
            """{"Index":4,"View":"all","Resync":false,"More":false,"Entries":[],"Commits":[]}""",
            (await _server.GetAsync("/v1/kv/b?changes&index=3&wait=1ms")).Body);
    }

    [Theory]
    [InlineData("a?changes&index=-1", "Invalid index")]
    [InlineData("a?changes&index=x", "Invalid index")]
    [InlineData("a?changes&index=18446744073709551616", "Invalid index")]
    [InlineData("a?changes&wait=x", "Invalid wait time")]
    [InlineData("?changes", "Missing key name")]
    [InlineData("a?changes&raw", "Cannot specify ?raw with ?changes")]
    [InlineData("a?changes&keys", "Cannot specify ?keys with ?changes")]
    public async Task Invalid_request_is_rejected(string target, string error)
    {
        Reply reply = await _server.GetAsync("/v1/kv/" + target);
        Assert.Equal((400, error), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task Reply_survives_its_encoding()
    {
        await _server.PutAsync("/v1/kv/a/1", "x");
        await _server.PutAsync("/v1/kv/a/2", "y");
        await _server.DeleteAsync("/v1/kv/a/1");
        Assert.Equal("a/1=x; a/2=y; a/1", Format(RoundTrip(await CallAsync(Request("a/", 1)))));
        Assert.Equal("resync a/2=y", Format(RoundTrip(await CallAsync(Request("a/", 0)))));

        static RpcResult<KvChangeSet> RoundTrip(RpcResult<KvChangeSet> reply)
        {
            var bytes = new ArrayBufferWriter<byte>();
            KvsMethods.Changes.WriteReply(new MsgPackWriter(bytes), reply);
            var reader = new MsgPackReader(bytes.WrittenSpan);
            RpcResult<KvChangeSet> decoded = KvsMethods.Changes.ReadReply(ref reader);
            Assert.Equal((reply.Value.Index, reply.Value.Index, "all"), (decoded.Meta.Index, decoded.Value.Index, decoded.Value.View));
            return decoded;
        }
    }

    [Fact]
    public async Task Large_delta_continues_in_the_next_reply()
    {
        for (int i = 0; i < 5; i++) await _server.PutAsync($"/v1/kv/a/{i}", new byte[LargeValue]);
        KvChangeSet first = (await CallAsync(Request("a/", 1))).Value;
        KvChangeSet second = (await CallAsync(Request("a/", first.Index))).Value;
        Assert.Equal(((KvChangeReader.ReplyBytes / LargeValue) + 1, true, false), (first.Commits.Count, first.More, second.More));
        Assert.Equal([2UL, 3, 4, 5, 6], first.Commits.Concat(second.Commits).Select(static commit => commit.Index));
    }

    [Fact]
    public async Task Writes_to_other_keys_expire_an_index_but_not_a_waiting_request()
    {
        Task<RpcResult<KvChangeSet>> waiting = CallAsync(Request("a/", 1));
        await Until.True(() => _server.Store.Watches.Sleeping == 1, "the request waits");
        for (int i = 0; i <= StateStore.DefaultKvLogBytes / LargeValue; i++) await _server.PutAsync($"/v1/kv/b/{i}", new byte[LargeValue]);
        await _server.PutAsync("/v1/kv/a/1", "x");
        Assert.Equal("a/1=x", Format(await waiting));
        Assert.Equal("resync a/1=x", Format(await CallAsync(Request("a/", 1))));
    }

    [Fact]
    public async Task Restore_ends_waiting_and_later_requests_in_one_resync()
    {
        await _server.PutAsync("/v1/kv/a/1", "x");
        byte[] archive = await _server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        await _server.PutAsync("/v1/kv/a/1", "y");
        Task<RpcResult<KvChangeSet>> waiting = CallAsync(Request("a/", 3));
        await Until.True(() => _server.Store.Watches.Sleeping == 1, "the request waits");
        Assert.Equal(200, (await _server.PutAsync("/v1/snapshot", archive)).Status);

        Assert.Equal("resync a/1=x", Format(await waiting));
        RpcResult<KvChangeSet> later = await CallAsync(Request("a/", 2));
        Assert.Equal("resync a/1=x", Format(later));
        await _server.PutAsync("/v1/kv/a/2", "z");
        Assert.Equal("a/2=z", Format(await CallAsync(Request("a/", later.Value.Index))));
    }

    /// <summary>A leader that crashes during a restore, or that runs Consul, does not record it.</summary>
    [Fact]
    public async Task Restore_without_a_marker_causes_a_resync_at_the_next_command()
    {
        await _server.PutAsync("/v1/kv/a/1", "x");
        IStateCapture earlier = _server.Store.Capture();
        await _server.PutAsync("/v1/kv/a/1", "y");
        Task<RpcResult<KvChangeSet>> waiting = CallAsync(Request("a/", 3));
        _server.Store.Replace(earlier);
        _server.Raft.LastIndex++;
        await _server.PutAsync("/v1/kv/b", "z");
        Assert.Equal("resync a/1=x", Format(await waiting));
    }

    [Fact]
    public async Task Leader_replies_to_an_index_that_it_never_issued_with_a_resync()
    {
        RpcResult<KvChangeSet> result = await CallAsync(Request("a/", ulong.MaxValue));
        Assert.Equal(("resync", 1UL), (Format(result), result.Value.Index));
        _server.Raft.VerifyError = RaftErrors.LeadershipLost;
        Assert.Equal(RaftErrors.LeadershipLost, Format(await CallAsync(Request("a/", ulong.MaxValue))));
    }

    [Fact]
    public async Task Lagging_server_keeps_the_index_and_then_resumes_from_it()
    {
        KvChangesRequest request = Request("a/", 2);
        (request.AllowStale, request.MaxQueryTime) = (true, TimeSpan.FromMilliseconds(1));
        (_server.Raft.Role, _server.Raft.LastContact) = (RaftRole.Follower, FakeConsensus.Ago(0));
        KvChangeSet behind = (await CallAsync(request)).Value;
        Assert.Equal((true, true, 2UL), (behind.Behind, behind.IsEmpty, behind.Index));

        _server.Raft.Role = RaftRole.Leader;
        await _server.PutAsync("/v1/kv/a/1", "x");
        await _server.PutAsync("/v1/kv/a/2", "y");
        _server.Raft.Role = RaftRole.Follower;
        Assert.Equal("a/2=y", Format(await CallAsync(request)));
    }

    private Task<RpcResult<KvChangeSet>> CallAsync(KvChangesRequest request) =>
        _server.Services.CallAsync(KvsMethods.Changes, request).AsTask().WaitAsync(Until.Deadline);
}
