using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Encodes lists of immutable rows. The blocking queries woken by one change reply in succession with the same rows, so from the second
/// query on, the encoded bytes are reused. The cache is weak and does not survive a GC. Thread safe.
/// </summary>
internal sealed class SharedListWriter<T>(MsgPackCollections.ItemWriter<T> write)
    where T : class
{
    private readonly WeakReference<IReadOnlyList<T>?> _last = new(null);
    private readonly WeakReference<Encoded?> _encoded = new(null);

    public void Write(MsgPackWriter writer, IReadOnlyList<T> rows)
    {
        if (rows.Count > 0 && Find(rows) is { Bytes: { } bytes }) writer.WriteRaw(bytes);
        else MsgPackCollections.WriteList(writer, Unset.Is(rows) ? null : rows, write);
    }

    private static bool AreSame(IReadOnlyList<T> one, IReadOnlyList<T> other) => RowIdentity.AreSame(one, other, ReferenceEquals);

    private Encoded? Find(IReadOnlyList<T> rows)
    {
        if (_encoded.TryGetTarget(out Encoded? encoded) && AreSame(encoded.Rows, rows)) return encoded;
        bool isRepeated = _last.TryGetTarget(out IReadOnlyList<T>? last) && AreSame(last, rows);
        _last.SetTarget(rows);
        if (!isRepeated) return null;
        _encoded.SetTarget(encoded = new Encoded(rows, Encode(rows)));
        return encoded;
    }

    private byte[]? Encode(IReadOnlyList<T> rows)
    {
        var output = new PooledBuffer { Limit = (int)MemoryBudget.Process.SharedListBytes };
        try
        {
            MsgPackCollections.WriteList(new MsgPackWriter(output), rows, write);
            return output.WrittenSpan.ToArray();
        }
        catch (BufferLimitException)
        {
            return null;
        }
        finally
        {
            output.Clear();
        }
    }

    /// <param name="Bytes">Null if the list is too large to share.</param>
    private sealed record Encoded(IReadOnlyList<T> Rows, byte[]? Bytes);
}
