using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>A batch retains its changes until it ends. At a restart, one batch can have thousands of transactions.</summary>
public sealed class KvChangeMemoryTests
{
    private const int Keys = 640;

    private readonly StateEdit _edit = new(StateTables.Empty);
    private ulong _index;

    public KvChangeMemoryTests()
    {
        for (int i = 0; i < Keys; i++) Apply(KvsOp.Set, GetKey(i));
        _edit.NextBatch();
    }

    [Theory]
    [InlineData(KvsOp.Set)]
    [InlineData(KvsOp.Delete)]
    [InlineData(KvsOp.DeleteTree)]
    public void Changes_of_single_keys_retain_no_leaves(string op)
    {
        for (int i = 0; i < Keys; i++) Apply(op, GetKey(i * 7 % Keys));

        Assert.Equal(Keys, _edit.KvChanges.Count);
        Assert.InRange(GetRetainedArrays().Sum(static array => array.Length), 1,
            2 * _edit.KvChanges.Sum(static change => PackedRow.Measure(DirEntryView.From(change.Before!.Value))));
    }

    [Fact]
    public void Large_recursive_delete_copies_no_rows()
    {
        byte[][] leaves = [.. _edit.Kv.Freeze().Leaves.Enumerate().Select(static leaf => leaf.Value)];

        Apply(KvsOp.DeleteTree, "config/");

        Assert.Equal(Keys, _edit.KvChanges.Count);
        Assert.Empty(GetRetainedArrays().Except(leaves));
    }

    [Fact]
    public void Delete_that_exceeds_the_change_log_records_only_keys_with_a_history()
    {
        var edit = new StateEdit(_edit.Freeze()) { KvLogCapacity = Keys - 1 };
        edit.Set(KvHistoryTables.Rules, "config/01"u8.ToArray(), new KvHistoryRule());
        StateEdit.Savepoint before = edit.Save();

        KvWriter.DeleteTree(edit, index: 1000, "config/"u8);

        Assert.Equal((10, 1000UL, 0), (edit.KvChanges.Count, edit.KvPurgeIndex, edit.Kv.Freeze().Count));
        edit.Rollback(before);
        Assert.Equal(0UL, edit.KvPurgeIndex);
    }

    private static string GetKey(int number) => $"config/{number:D3}";

    private IEnumerable<byte[]> GetRetainedArrays() =>
        _edit.KvChanges.Select(static change => change.Before!.Value.KeySegment.Array!).Distinct();

    private void Apply(string op, string key) => Assert.Null(
        TxnCommands.Apply(_edit, ++_index, [new TxnOp { Kv = new(op, StateFixture.Entry(key, $"{_index}")) }], isLogged: true).Errors);
}
