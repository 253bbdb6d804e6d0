using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.Tests.State;

public sealed class SnapshotTests : IDisposable
{
    private const string NodeId = "aaaaaaaa-0000-0000-0000-000000000001";

    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Capture_is_unaffected_by_later_writes()
    {
        _fixture.Kv(KvsOp.Set, "a", "1");
        byte[] expected = _fixture.Snapshot();
        IStateCapture capture = _fixture.Store.Capture();
        _fixture.Kv(KvsOp.Set, "b", "1");
        using var stream = new MemoryStream();
        capture.WriteTo(stream, CancellationToken.None);
        Assert.Equal(expected, stream.ToArray());
    }

    [Fact]
    public void Restored_state_behaves_like_the_original()
    {
        Fill(_fixture);
        using var other = new StateFixture();
        other.Kv(KvsOp.Set, "old", "1");
        other.Store.Restore(new SlowStream(_fixture.Snapshot()));
        Assert.Equal(_fixture.Snapshot(), other.Snapshot());
        Assert.Null(other.Get("old"));
        Assert.Equal(_fixture.State.CheckServiceNodes("web", null).Index, other.State.CheckServiceNodes("web", null).Index);
        Assert.Single(other.State.CheckServiceNodes("web", null).Value[0].Checks);
        Assert.Equal("n1", other.State.FindNode("aaaaaaaa")!.Name);
        other.Index = _fixture.Index;
        foreach (StateFixture fixture in new[] { _fixture, other }) fixture.Register("n1", NodeId, checks: StateFixture.Check("n1", "c", CheckStatus.Critical));
        Assert.Equal("", other.Get("k")!.Session);
        Assert.Equal(_fixture.Snapshot(), other.Snapshot());
    }

    [Fact]
    public void A_restore_can_be_rolled_back()
    {
        Fill(_fixture);
        byte[] before = _fixture.Snapshot();
        IStateCapture earlier = _fixture.Store.Capture();
        using var other = new StateFixture();
        other.Kv(KvsOp.Set, "other", "1");
        _fixture.Store.Restore(new MemoryStream(other.Snapshot()));
        Assert.NotNull(_fixture.Get("other"));
        _fixture.Store.Replace(earlier);
        Assert.Null(_fixture.Get("other"));
        Assert.Equal(before, _fixture.Snapshot());
        _fixture.Kv(KvsOp.Set, "goes-on", "1");
        Assert.NotNull(_fixture.Get("goes-on"));
    }

    [Fact]
    public void Restore_keeps_running_lock_delays()
    {
        Fill(_fixture);
        byte[] saved = _fixture.Snapshot();
        _fixture.Apply(new DeregisterRequest { Node = "n1" });
        Assert.NotEqual(TimeSpan.Zero, _fixture.Store.KvLockDelay("k"u8));
        _fixture.Store.Restore(new MemoryStream(saved));
        Assert.NotEqual(TimeSpan.Zero, _fixture.Store.KvLockDelay("k"u8));
    }

    [Fact]
    public async Task Restore_wakes_blocking_queries()
    {
        byte[] saved = _fixture.Snapshot();
        var watches = new WatchSet();
        _fixture.State.KvGet("a"u8, watches);
        ValueTask<WakeReason> waiting = _fixture.WaitAsync(watches);
        _fixture.Store.Restore(new MemoryStream(saved));
        Assert.Equal(WakeReason.Abandoned, await waiting);
    }

    [Fact]
    public void Damaged_stream_leaves_the_state_alone()
    {
        Fill(_fixture);
        byte[] saved = _fixture.Snapshot();
        Assert.Contains("ends inside", FindError(saved[..^3]));
        Assert.Equal("Unrecognized msg type 63 (record at byte 12 of the state stream)", FindError([.. saved[..12], 63, 0x80]));
        Assert.Contains("not valid msgpack", FindError([.. saved[..12], 2, 0xc1]));
        Assert.Equal(saved, _fixture.Snapshot());
    }

    [Fact]
    public void Node_without_create_index_gets_the_snapshot_header_index()
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(output);
        writer.WriteMapHeader(1);
        writer.WriteKey("LastIndex"u8);
        writer.WriteUInt64(99);
        CommandCodec.Encode(new RegisterRequest { Node = "old" }, output);
        _fixture.Store.Restore(new MemoryStream(output.WrittenSpan.ToArray()));
        Assert.Equal(99ul, _fixture.State.FindNode("old")!.CreateIndex);
    }

    [Fact]
    public void Legacy_ACL_bootstrap_record_becomes_an_index_entry()
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(output);
        writer.WriteMapHeader(0);
        output.Write([(byte)CommandType.AclBootstrap]);
        writer.WriteMapHeader(2);
        writer.WriteKey("AllowBootstrap"u8);
        writer.WriteBool(true);
        writer.WriteKey("ModifyIndex"u8);
        writer.WriteUInt64(7);
        _fixture.Store.Restore(new MemoryStream(output.WrittenSpan.ToArray()));
        Assert.Equal(7ul, _fixture.State.IndexOf("acl-token-bootstrap"));
    }

    [Fact]
    public void Cancelled_writing_stops()
    {
        Fill(_fixture);
        using var stream = new MemoryStream();
        Assert.Throws<OperationCanceledException>(() => _fixture.Store.Capture().WriteTo(stream, new CancellationToken(canceled: true)));
    }

    private string FindError(byte[] stream) =>
        Assert.Throws<InvalidDataException>(() => _fixture.Store.Restore(new MemoryStream(stream))).Message;

    private static void Fill(StateFixture fixture)
    {
        fixture.Register("n1", NodeId, StateFixture.Service("web"), StateFixture.Check("n1", "c"));
        fixture.CreateSession("n1", checks: "c");
        fixture.Kv(KvsOp.Lock, "k", new string('v', 100_000), session: StateFixture.SessionId);
        fixture.Kv(KvsOp.Set, "gone", "1");
        fixture.Kv(KvsOp.Delete, "gone");
    }

    /// <summary>Returns a few bytes per read, so that records are split at every position.</summary>
    private sealed class SlowStream(byte[] content) : MemoryStream(content)
    {
        public override int Read(byte[] buffer, int offset, int count) => base.Read(buffer, offset, Math.Min(count, 7));
    }
}
