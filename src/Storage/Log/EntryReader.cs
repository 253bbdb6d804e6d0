using Consul.Fast.Consensus;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Storage.Log;

/// <summary>Reads durable entries back from the files. Thread safe.</summary>
internal sealed class EntryReader(SegmentFiles files, LogGeometry geometry)
{
    /// <summary>Maximum number of entries per read.</summary>
    public const int MaxRun = 256;

    /// <summary>Maximum number of bytes per read; a single entry may be larger.</summary>
    private const int MaxBlock = 256 << 10;

    /// <summary>
    /// Returns how many of the leading entries can be fetched with a single read; 0 if the first crosses a page boundary.
    /// </summary>
    public int CountTogether(ReadOnlySpan<EntryLocation> locations)
    {
        long start = locations[0].Address;
        long limit = start + Math.Min(MaxBlock, geometry.GetPageRemainder(start));
        int count = 0;
        // A rewritten entry is stored after its former successors, so only ascending addresses form one block.
        for (long end = start; count < locations.Length; count++)
        {
            EntryLocation location = locations[count];
            if (location.Address < end || location.Address + location.Length > limit) break;
            end = location.Address + location.Length;
        }

        return count;
    }

    /// <summary>Reads a run of entries counted by <see cref="CountTogether"/>.</summary>
    /// <param name="headsOnly">Omits command payloads.</param>
    /// <param name="bytesMax">Stops after this many bytes of payloads, which can be a hundred times as large as their records.</param>
    /// <returns>The number of entries read.</returns>
    public int ReadTogether(ulong first, ReadOnlySpan<EntryLocation> locations, Span<LogEntry> entries, bool headsOnly, long bytesMax)
    {
        long start = locations[0].Address;
        int length = (int)(locations[^1].Address + locations[^1].Length - start);
        byte[] block = BufferPool.Shared.Rent(length);
        try
        {
            files.Read(start, block.AsSpan(0, length));
            int count = 0;
            for (long bytes = 0; count < locations.Length && bytes < bytesMax; count++)
            {
                EntryLocation location = locations[count];
                ReadOnlySpan<byte> record = block.AsSpan((int)(location.Address - start), location.Length);
                entries[count] = Decode(first + (ulong)count, location, record, headsOnly);
                bytes += entries[count].Data.Length;
            }

            return count;
        }
        finally
        {
            BufferPool.Shared.Return(block);
        }
    }

    /// <summary>Reads one entry, which may span pages.</summary>
    /// <param name="headOnly">Omits the payload of a command.</param>
    public LogEntry Read(ulong index, EntryLocation location, bool headOnly)
    {
        byte[] buffer = BufferPool.Shared.Rent(location.Length);
        try
        {
            Span<byte> record = buffer.AsSpan(0, location.Length);
            long address = location.Address;
            for (Span<byte> rest = record; rest.Length > 0;)
            {
                Span<byte> piece = rest[..Math.Min(rest.Length, geometry.GetPageRemainder(address))];
                files.Read(address, piece);
                rest = rest[piece.Length..];
                address = geometry.PageStart(address) + geometry.PageSize + LogGeometry.Overhead;
            }

            return Decode(index, location, record, headOnly);
        }
        finally
        {
            BufferPool.Shared.Return(buffer);
        }
    }

    private LogEntry Decode(ulong index, EntryLocation location, ReadOnlySpan<byte> record, bool headOnly)
    {
        if (LogRecord.TryTake(record, out RecordKind kind, out ReadOnlySpan<byte> whole) && kind == RecordKind.Entry &&
            LogRecord.Index(whole) == index) return LogRecord.ReadEntry(whole, headOnly);
        (string path, long offset) = files.Locate(location.Address);
        throw new LogDamagedException($"entry {index} cannot be read", path, offset, index - 1);
    }
}
