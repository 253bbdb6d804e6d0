using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Compares a store large enough to use batch lookahead with a store that applies each command separately.</summary>
public sealed class KvLookaheadTests
{
    private const int Keys = KvLookahead.KeysMin + 3000;

    private static readonly string[] Operations = [KvsOp.Set, KvsOp.Set, KvsOp.Cas, KvsOp.Delete, KvsOp.DeleteCas, KvsOp.Lock, "other"];

    [Fact]
    public void Looking_ahead_changes_no_result()
    {
        using var batched = new StateFixture();
        using var single = new StateFixture();
        var random = new Random(1);
        Apply([.. Enumerable.Range(0, Keys).Select(static number => Command(KvsOp.Set, $"k/{number}"))]);
        for (int size = 1; size < 70; size++) Apply([.. Enumerable.Range(0, size).Select(_ => RandomCommand(random))]);
        Assert.InRange(batched.State.Counts().KvEntries, KvLookahead.KeysMin, Keys * 2);
        Assert.Equal(single.Snapshot(), batched.Snapshot());

        Apply([Command(KvsOp.Set, "k/1"), Command(KvsOp.DeleteTree, ""), .. Enumerable.Range(0, 40).Select(_ => RandomCommand(random))]);
        Assert.Equal(single.Snapshot(), batched.Snapshot());

        void Apply(byte[][] commands)
        {
            object?[] results = new object?[commands.Length];
            batched.Store.Apply(Array.ConvertAll(commands, data => new LogEntry(++batched.Index, 1, EntryType.Command, data)), results);
            Assert.Equal(commands.Select(data => single.ApplyRaw(data)), results);
        }
    }

    /// <summary>Returns a random command for a key that exists, or that sorts between, before or after the existing keys.</summary>
    private static byte[] RandomCommand(Random random) => random.Next(20) switch
    {
        0 => [(byte)CommandType.Kvs, 0x80],
        1 => [CommandCodec.IgnoreUnknown | 100],
        2 => Command(KvsOp.Set, ((string[])["", "a", "k", "k/", "z"])[random.Next(5)]),
        _ => Command(Operations[random.Next(Operations.Length)], $"k/{random.Next(Keys * 2)}", $"{random.Next(3)}"),
    };

    private static byte[] Command(string operation, string key, string value = "0")
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new KvsRequest { Op = operation, DirEnt = StateFixture.Entry(key, value) }, output);
        return output.WrittenSpan.ToArray();
    }
}
