using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.Tests.State;

namespace Consul.Fast.Storage.Tests.Inspection;

/// <summary>Tests restoring snapshots for inspection and comparing them record by record.</summary>
public sealed class StateComparisonTests : IDisposable
{
    private readonly StateFixture _first = new();
    private readonly StateFixture _second = new();

    public void Dispose()
    {
        _first.Dispose();
        _second.Dispose();
    }

    [Fact]
    public void Each_record_that_differs_is_named_with_its_fields()
    {
        foreach (StateFixture fixture in (StateFixture[])[_first, _second])
        {
            bool isSecond = fixture == _second;
            fixture.Register("n1", service: StateFixture.Service("web", "web", isSecond ? "new" : "old"));
            fixture.Kv(KvsOp.Set, "both", "same");
            fixture.Kv(KvsOp.Set, isSecond ? "right" : "left", "x");
            fixture.Kv(KvsOp.Set, "value", isSecond ? "hidden1" : "hidden2");
        }

        Assert.Equal(
            [
                """service "web on n1": Changed Tags.0 "old" and "new";""", """key "left": OnlyInFirst ;""",
                """key "right": OnlyInSecond ;""", """key "value": Changed Value differs;""",
            ],
            Compare());
    }

    [Fact]
    public void Raft_indexes_are_compared_unless_ignored()
    {
        _first.Kv(KvsOp.Set, "a", "1");
        _second.Index = 7;
        _second.Kv(KvsOp.Set, "a", "1");
        Assert.Equal(["""key "a": Changed CreateIndex 1 and 8, ModifyIndex 1 and 8;""", """index "kvs": Changed Value 1 and 8;"""], Compare());
        Assert.Empty(Compare(ignoreIndexes: true));
    }

    [Fact]
    public void Fields_inside_configuration_entries_are_found()
    {
        foreach (StateFixture fixture in (StateFixture[])[_first, _second])
        {
            FreeMap config = new([new("deep", new FreeMap([new("x", fixture == _first ? 1L : 2L)]))]);
            var entry = new ProxyConfigEntry { Name = ConfigEntryKinds.Global, Config = config };
            var request = new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = entry };
            fixture.ApplyRaw(CommandBytes.Encode((byte)CommandType.ConfigEntry, writer => ConfigEntryRequestCodec.Write(writer, request)));
        }

        Assert.Equal(["""config entry "proxy-defaults/global": Changed Entry.Config.deep.x 1 and 2;"""], Compare());
    }

    [Fact]
    public void Only_the_first_differences_are_described()
    {
        for (int i = 0; i < 9; i++) _first.Kv(KvsOp.Set, $"k{i}", "x");
        StateComparison comparison = StateComparison.Compare(Restore(_first), Restore(_second), limit: 2);
        Assert.Equal(10, comparison.Count);
        Assert.Equal(["key \"k0\"", "key \"k1\""], comparison.Shown.Select(static difference => difference.Record));
    }

    [Fact]
    public void Inconsistencies_that_affect_a_restored_server_are_reported()
    {
        _first.Register("n1");
        _first.CreateSession("n1");
        _first.Kv(KvsOp.Lock, "held", "x", session: StateFixture.SessionId);
        Assert.Empty(Restore(_first).FindErrors(_first.Index));
        Assert.Contains("""index "kvs" is 3, beyond the snapshot's own index 2""", Restore(_first).FindErrors(2));
        // Deleting a session in a transaction does not release its locks.
        _first.Apply(new TxnOp { Session = new TxnSessionOp("delete", new Session { Id = StateFixture.SessionId }) });
        Assert.Equal([$"""key "held" is locked by session {StateFixture.SessionId}, which does not exist"""], Restore(_first).FindErrors(_first.Index));
    }

    [Fact]
    public async Task A_Consul_snapshot_has_no_inconsistencies()
    {
        using ReadSnapshot snapshot = await SavedState.OpenAsync(RecordedCluster.SnapshotFile, Path.GetTempPath());
        ScratchState state = ScratchState.Restore(snapshot.State);
        Assert.Empty(state.Warnings);
        Assert.Empty(state.FindErrors(snapshot.Meta.Index));
        Assert.Contains(new("nodes", 6), state.Count());
    }

    private static ScratchState Restore(StateFixture fixture) => ScratchState.Restore(new MemoryStream(fixture.Snapshot()));

    private IEnumerable<string> Compare(bool ignoreIndexes = false) =>
        StateComparison.Compare(Restore(_first), Restore(_second), ignoreIndexes).Shown.Select(static difference =>
            $"{difference.Record}: {difference.Kind} {string.Join(", ", difference.Fields)};");
}
