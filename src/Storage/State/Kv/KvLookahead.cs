using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Prefetches the KV entries that the next commands of a batch will read into the CPU cache. Read-only; used only by the apply loop.
/// </summary>
internal sealed class KvLookahead
{
    /// <summary>Stores with fewer keys stay in the CPU cache without prefetching.</summary>
    internal const int KeysMin = 20_000;

    private readonly ReadOnlyMemory<byte>[] _keys = new ReadOnlyMemory<byte>[ByteMapPrefetch.Width];
    private readonly DirEntry[] _near = new DirEntry[ByteMapPrefetch.Width];

    /// <returns>The prefix of <paramref name="entries"/> that was examined.</returns>
    public ReadOnlySpan<LogEntry> Next(ByteMapEdit<DirEntry> store, ReadOnlySpan<LogEntry> entries)
    {
        if (!ProcessorCache.CanPrefetch || entries.Length < 2 || store is not { Count: >= KeysMin, Root: { } root }) return entries;
        entries = entries[..Math.Min(entries.Length, ByteMapPrefetch.Width)];
        int count = 0;
        foreach (LogEntry entry in entries)
            if (GetKey(entry.Data) is { IsEmpty: false } key) _keys[count++] = key;
        ByteMapPrefetch.PrefetchPaths(root, _keys.AsSpan(0, count), _near.AsSpan());
        foreach (DirEntry entry in _near.AsSpan(0, count)) ProcessorCache.Prefetch(entry.Value, lines: 1);
        Array.Clear(_keys);
        Array.Clear(_near);
        return entries;
    }

    /// <summary>Returns the key of a KV command; empty for other commands.</summary>
    private static ReadOnlyMemory<byte> GetKey(ReadOnlyMemory<byte> command) =>
        CommandEnvelope.Skip(command.Span) is [(byte)CommandType.Kvs, .. var body] && KvsCommand.TryDecode(body, out KvsCommand kvs)
        && command.Span.Overlaps(kvs.DirEnt.Key, out int start) ? command.Slice(start, kvs.DirEnt.Key.Length) : default;
}
