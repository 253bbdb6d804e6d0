using System.Buffers;
using System.Text;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Interop.Tests.State;

/// <summary>
/// Generates chunks of a few commands: out of order, duplicated, and with undecodable headers. Omits chunks numbered past the end of their
/// command, which crash Consul, and empty chunks, which the peer's line protocol cannot represent.
/// </summary>
internal sealed class RandomChunks(Random random, StateModel model)
{
    private const int Operations = 4;

    /// <summary>Unknown protobuf fields: a length-delimited field, a fixed-width number, and nested groups.</summary>
    private static readonly byte[][] s_unknown = [[], [0x2a, 1, 7], [0x3d, 1, 2, 3, 4], [0x33, 0x08, 1, 0x3b, 0x3c, 0x34]];

    private readonly Dictionary<int, bool[]> _come = [];
    private ulong _term = 1;

    /// <summary>The number of fully reassembled commands.</summary>
    public int Completed { get; private set; }

    public void Next()
    {
        if (random.Next(200) == 0)
        {
            _term++;
            _come.Clear();
        }

        // Operation n has n + 1 chunks and always writes the same key.
        int operation = random.Next(Operations);
        int piece = random.Next(operation + 1);
        bool isBroken = random.Next(20) == 0;
        byte[] header =
            [.. s_unknown[random.Next(s_unknown.Length)], 8, (byte)(operation + 1), 16, (byte)piece, 24, (byte)(operation + 1 + random.Next(2))];
        if (!_come.TryGetValue(operation, out bool[]? come)) header[^1] = (byte)(operation + 1);
        if (isBroken) header = [.. header, 0x08];
        byte[] whole = Command(operation);
        byte[] data = whole[(piece * whole.Length / (operation + 1))..((piece + 1) * whole.Length / (operation + 1))];
        model.Apply(data, header, _term, anyError: true);
        if (isBroken) return;
        if (come is null) _come[operation] = come = new bool[operation + 1];
        come[piece] = true;
        if (come.Contains(false)) return;
        _come.Remove(operation);
        Completed++;
    }

    private static byte[] Command(int operation)
    {
        var output = new ArrayBufferWriter<byte>();
        var entry = new DirEntry { Key = Encoding.ASCII.GetBytes($"key{operation}"), Value = new byte[100 * operation] };
        CommandCodec.Encode(new KvsRequest { Op = KvsOp.Set, DirEnt = entry }, output);
        return output.WrittenSpan.ToArray();
    }
}
