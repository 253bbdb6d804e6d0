using System.Buffers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>The share of tombstones in the size of the KV store.</summary>
public sealed class TombstoneSizeTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    private long Size => KvStoreSize.Measure(_fixture.State);

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Tombstone_counts_its_key_once_until_it_is_reaped()
    {
        string key = new('k', 1000);
        _fixture.Kv(KvsOp.Set, key);
        long withRow = Size;
        _fixture.Kv(KvsOp.Delete, key);
        Assert.Equal(1048, Size);
        Assert.True(Size < withRow);

        _fixture.Apply(Op(KvsOp.Set, key), Op(KvsOp.Delete, key));
        ulong first = _fixture.Index;
        _fixture.Apply(Op(KvsOp.Set, "tree/a"), Op(KvsOp.DeleteTree, "tree/"));
        Assert.NotNull(_fixture.Apply(Op(KvsOp.Set, "undone"), Op(KvsOp.Delete, "undone"), Op(KvsOp.Get, "missing")).Errors);
        Assert.Equal(1048 + 53, Size);

        _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));
        Assert.Equal(1048 + 53, Size);

        _fixture.Apply(new TombstoneRequest { ReapIndex = first });
        Assert.Equal(53, Size);
    }

    [Fact]
    public void Transaction_grows_the_store_by_its_tombstones_once_they_are_a_large_part_of_it()
    {
        _fixture.Kv(KvsOp.Set, "big", new string('v', 100_000));
        var growths = new List<long>();
        for (int i = 0; i < 5; i++)
        {
            string key = $"{i}".PadRight(1000, 'k');
            TxnOp[] ops = [Op(KvsOp.Set, key), Op(KvsOp.Delete, key)];
            var command = new ArrayBufferWriter<byte>();
            CommandCodec.Encode(new TxnRequest { Ops = ops }, command);
            growths.Add(KvStoreSize.MeasureGrowth(_fixture.State, command.WrittenSpan).RowBytes);
            _fixture.Apply(ops);
        }

        Assert.Equal([0, 0, 0, 1048, 1048], growths);
    }

    private static TxnOp Op(string verb, string key) => new() { Kv = new(verb, StateFixture.Entry(key)) };
}
