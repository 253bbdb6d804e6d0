using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.Tests.State;

public sealed class StateStoreTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData(99)]
    [InlineData(17)]
    [InlineData(17 | 0x80)]
    [InlineData(16)]
    [InlineData(2)]
    [InlineData(0)]
    public void Command_that_cannot_be_applied_stops_the_server(byte type)
    {
        _fixture.Kv(KvsOp.Set, "a", "1");
        ulong version = _fixture.State.Version;
        var ex = Assert.Throws<FatalApplyException>(() => _fixture.ApplyRaw([type, 0xc1]));
        Assert.Equal((2ul, (CommandType)(type & 0x7f)), (ex.Index, ex.Type));
        Assert.Equal(version, _fixture.State.Version);
    }

    [Fact]
    public void Fatal_command_rolls_back_its_whole_batch()
    {
        LogEntry good = Entry(1, KvsOp.Set, "a");
        var empty = new LogEntry(2, 1, EntryType.Command, Array.Empty<byte>());
        Assert.Throws<FatalApplyException>(() => _fixture.Store.Apply([good, empty], new object?[2]));
        Assert.Null(_fixture.Get("a"));
        _fixture.Store.Apply([good], new object?[1]);
        Assert.NotNull(_fixture.Get("a"));
    }

    [Theory]
    [InlineData(99 | 0x80)]
    [InlineData(16 | 0x80)]
    public void Unknown_command_with_the_ignore_flag_is_skipped(byte type) => Assert.Null(_fixture.ApplyRaw([type, 0xc1]));

    [Fact]
    public void Coordinates_are_retained_for_known_nodes_only()
    {
        _fixture.Register("n1");
        var point = new CoordinatePoint([1, 2], 1.5, 0, 0);
        Coordinate[] batch =
        [
            new("N1", "", point),
            new("none", "", point),
            new("n1", "bad", point with { Height = double.NaN }),
            new("n1", "bad", point with { Vec = [double.PositiveInfinity] }),
        ];
        Assert.Null(_fixture.ApplyRaw(CommandBytes.Encode(0x86, w => MsgPackCollections.WriteList(w, batch, CoordinateCodec.Write))));
        Assert.Equal(1, _fixture.State.Tables.Coordinates.Count);
        Assert.Equal(2ul, _fixture.State.IndexOf("coordinates"));
        _fixture.ApplyRaw(CommandBytes.Encode(0x86, static w => w.WriteNil()));
        Assert.Equal(3ul, _fixture.State.IndexOf("coordinates"));
        _fixture.Apply(new DeregisterRequest { Node = "n1" });
        Assert.Equal((0, 4ul), (_fixture.State.Tables.Coordinates.Count, _fixture.State.IndexOf("coordinates")));
    }

    [Fact]
    public void A_coordinate_batch_is_encoded_as_in_Consul()
    {
        _fixture.Register("n1");
        Coordinate[] batch = [new("n1", "", new CoordinatePoint([1, 2], 1.5, -1, 0.1)), new("n1", "Alpha", new CoordinatePoint([3, 4], 1, 0, 0))];
        var written = new System.Buffers.ArrayBufferWriter<byte>();
        CommandCodec.Encode(new CoordinateBatch(batch), written);
        Assert.Equal(CommandBytes.Encode(0x86, w => MsgPackCollections.WriteList(w, batch, CoordinateCodec.Write)), written.WrittenSpan.ToArray());
        Assert.Null(_fixture.ApplyRaw(written.WrittenSpan.ToArray()));
        Assert.Equal(["", "Alpha"], _fixture.State.NodeCoordinates("N1", null).Value.Select(static each => each.Segment));
        Assert.Equal(2, _fixture.State.Coordinates(null).Value.Count);
        Assert.Equal(2ul, _fixture.State.NodeCoordinates("other", null).Index);
        Assert.Empty(_fixture.State.NodeCoordinates("other", null).Value);
    }

    [Fact]
    public void Chunks_are_reassembled_across_interleaved_entries()
    {
        byte[] command = GetCommand(KvsOp.Cas, "big", new string('z', 100));
        Assert.Null(_fixture.ApplyRaw(command[..50], [0x08, 7, 0x18, 2]));
        _fixture.Kv(KvsOp.Set, "a", "1");
        Assert.Null(_fixture.ApplyRaw([], [0x08, 7, 0x10, 1, 0x18, 2]));
        Assert.Equal(new ChunkedResult(true), _fixture.ApplyRaw(command[50..], [0x08, 7, 0x10, 1, 0x18, 2]));
        Assert.Equal(4ul, _fixture.Get("big")!.CreateIndex);
    }

    [Fact]
    public void Chunks_of_an_older_term_are_dropped()
    {
        byte[] command = GetCommand(KvsOp.Set, "big", "z");
        _fixture.ApplyRaw(command[..10], [0x08, 7, 0x18, 2]);
        Assert.Null(_fixture.ApplyRaw(command[10..], [0x08, 7, 0x10, 1, 0x18, 2], term: 2));
        Assert.Null(_fixture.Get("big"));
    }

    [Fact]
    public void Chunks_survive_a_snapshot()
    {
        byte[] command = GetCommand(KvsOp.Set, "big", "z");
        _fixture.ApplyRaw(command[10..], [0x08, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1, 0x10, 1, 0x18, 2], term: 5);
        byte[] saved = _fixture.Snapshot();
        using var other = new StateFixture();
        other.Store.Restore(new MemoryStream(saved));
        Assert.Equal(saved, other.Snapshot());
        other.ApplyRaw(command[..10], [0x08, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1, 0x18, 2], term: 5);
        Assert.NotNull(other.Get("big"));
    }

    [Theory]
    [InlineData(new byte[] { 0x08 })]
    [InlineData(new byte[] { 0x08, 7 })]
    [InlineData(new byte[] { 0x08, 7, 0x10, 2, 0x18, 2 })]
    [InlineData(new byte[] { 0x08, 7, 0x18, 0xff, 0xff, 0xff, 0x7f })]
    public void Invalid_chunk_header_is_an_error(byte[] extensions) =>
        Assert.Equal(new ApplyError("error unmarshaling chunk info"), _fixture.ApplyRaw([2], extensions));

    [Fact]
    public void A_write_allocates_only_its_row_its_leaf_and_amortized_tree_nodes()
    {
        const int Keys = 20_000, Batch = 256, ValueSize = 100;
        string value = new('v', ValueSize);
        for (int i = 0; i < Keys; i++) _fixture.Kv(KvsOp.Set, "key/" + i, "old");
        LogEntry[] entries = [.. Enumerable.Range(1, 2 * Batch).Select(i => Entry((ulong)(Keys + i), KvsOp.Set, "key/" + (i * 7), value))];
        var results = new object?[Batch];
        // The first batch warms up the reused lists.
        _fixture.Store.Apply(entries.AsSpan(0, Batch), results);
        long before = GC.GetAllocatedBytesForCurrentThread();
        _fixture.Store.Apply(entries.AsSpan(Batch), results);
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Batch, ValueSize, KvLeaf.BytesMax);
    }

    [Theory]
    [InlineData("kv/a", true)]
    [InlineData("kv/b", false)]
    [InlineData("kvs/a", true)]
    [InlineData("kvs/b", false)]
    [InlineData("service/web", true)]
    [InlineData("service/none", false)]
    [InlineData("service/db", false)]
    [InlineData("health/web", true)]
    [InlineData("node/n1", true)]
    [InlineData("node/n2", false)]
    [InlineData("checks/n1", true)]
    [InlineData("checks/n2", false)]
    [InlineData("nodes", true)]
    [InlineData("services", true)]
    [InlineData("session", true)]
    [InlineData("state/any", true)]
    [InlineData("state/Passing", true)]
    [InlineData("state/critical", false)]
    public async Task Blocking_query_wakes_on_relevant_writes(string query, bool wakes)
    {
        Arrange();
        var watches = new WatchSet();
        Run(query, watches);
        ValueTask<WakeReason> waiting = _fixture.WaitAsync(watches);
        _fixture.Kv(KvsOp.DeleteTree, "a/");
        _fixture.Apply(new DeregisterRequest { Node = "n1" });
        _fixture.Kv(KvsOp.Set, "unrelated", "1");
        Assert.Equal(wakes, waiting.IsCompleted || _fixture.Store.Watches.Sleeping == 0);
        if (wakes) Assert.Equal(WakeReason.Changed, await waiting);
    }

    [Theory]
    [InlineData("kv/a")]
    [InlineData("kvs/b")]
    [InlineData("service/web")]
    [InlineData("service/none")]
    [InlineData("health/web")]
    [InlineData("node/n1")]
    [InlineData("checks/n1")]
    [InlineData("nodes")]
    [InlineData("services")]
    [InlineData("session")]
    [InlineData("state/any")]
    [InlineData("state/passing")]
    public void Blocking_query_ignores_unrelated_writes(string query)
    {
        Arrange();
        var watches = new WatchSet();
        Run(query, watches);
        _ = _fixture.WaitAsync(watches).AsTask();
        _fixture.Kv(KvsOp.Set, "unrelated", "1");
        _fixture.Kv(KvsOp.Delete, "unrelated");
        Assert.IsType<ApplyError>(_fixture.Register("n1", checks: StateFixture.Check("n1", "x", serviceId: "none")));
        _fixture.Apply(new TxnOp { Kv = new TxnKvOp(KvsOp.DeleteTree, StateFixture.Entry("")) }, new TxnOp());
        Assert.Equal(1, _fixture.Store.Watches.Sleeping);
    }

    [Theory]
    [InlineData("service/web", "check of the node", false)]
    [InlineData("service/web", "check of the service", false)]
    [InlineData("service/web", "other service", false)]
    [InlineData("service/web", "address of the node", true)]
    [InlineData("service/web", "instance", true)]
    [InlineData("service/web", "new name", true)]
    [InlineData("service-checks/web", "check of the node", false)]
    [InlineData("service-checks/web", "address of the node", false)]
    [InlineData("service-checks/web", "check of the service", true)]
    [InlineData("health/web", "check of the node", true)]
    [InlineData("health/web", "check of the service", true)]
    [InlineData("health/web", "address of the node", true)]
    public void Service_query_wakes_only_on_relevant_changes(string query, string change, bool wakes)
    {
        Arrange();
        var watches = new WatchSet();
        Run(query, watches);
        _ = _fixture.WaitAsync(watches).AsTask();
        object? error = change switch
        {
            "check of the node" => _fixture.Register("n1", checks: StateFixture.Check("n1", "c", CheckStatus.Warning)),
            "check of the service" => _fixture.Register("n1", checks: StateFixture.Check("n1", "s", serviceId: "web")),
            "other service" => _fixture.Register("n1", service: StateFixture.Service("other")),
            "address of the node" => _fixture.Apply(new RegisterRequest { Node = "n1", Address = "10.9.9.9" }),
            "instance" => _fixture.Register("n2", service: StateFixture.Service("web")),
            _ => _fixture.Register("n1", service: StateFixture.Service("web", "renamed")),
        };
        Assert.Null(error);
        Assert.Equal(wakes ? 0 : 1, _fixture.Store.Watches.Sleeping);
    }

    private void Arrange()
    {
        _fixture.Register("n1", service: StateFixture.Service("web"), checks: StateFixture.Check("n1", "c"));
        _fixture.Register("n2", service: StateFixture.Service("db"));
        _fixture.CreateSession("n1");
        _fixture.Kv(KvsOp.Set, "a/1", "1");
        _fixture.Kv(KvsOp.Set, "b/1", "1");
    }

    private void Run(string query, WatchSet watches)
    {
        ClusterState state = _fixture.State;
        switch (query.Split('/'))
        {
            case ["kv", var key]:
                state.KvGet(System.Text.Encoding.UTF8.GetBytes(key + "/1"), watches);
                break;
            case ["kvs", var key]:
                state.KvList(System.Text.Encoding.UTF8.GetBytes(key), watches);
                break;
            case ["service", var name]:
                state.ServiceNodes(name, watches);
                break;
            case ["service-checks", var name]:
                state.ServiceChecks(name, watches);
                break;
            case ["health", var name]:
                state.CheckServiceNodes(name, watches);
                break;
            case ["node", var name]:
                state.NodeServices(name, watches);
                break;
            case ["checks", var name]:
                state.NodeChecks(name, watches);
                break;
            case ["nodes"]:
                state.Nodes(watches);
                break;
            case ["services"]:
                state.Services(watches);
                break;
            case ["session"]:
                state.Session(StateFixture.SessionId, watches);
                break;
            case ["state", var status]:
                state.ChecksInState(status, watches);
                break;
            default:
                throw new ArgumentException("no such query", nameof(query));
        }
    }

    private static LogEntry Entry(ulong index, string op, string key, string value = "1") =>
        new(index, 1, EntryType.Command, GetCommand(op, key, value));

    private static byte[] GetCommand(string op, string key, string value)
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new KvsRequest { Op = op, DirEnt = StateFixture.Entry(key, value) }, output);
        return output.WrittenSpan.ToArray();
    }
}
