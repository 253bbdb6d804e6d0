using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Consul.Fast.Storage.Import.Core;

/// <summary>
/// Reads the top-level buckets of a BoltDB file. Only the file's headers have checksums, so every page number, offset and key order is
/// checked. All members throw <see cref="InvalidDataException"/> for damage.
/// </summary>
internal sealed class BoltDatabase
{
    private const uint Magic = 0xED0CDAED, FormatVersion = 2;
    private const int PageHeaderSize = 16, RowSize = 16, BucketHeaderSize = 16, HashedSize = 56;
    private const int MinPageSize = 1024, MaxPageSize = 64 * 1024;
    private const ushort Branch = 1, Leaf = 2;

    private readonly long _length;
    private readonly Func<long, int, byte[]> _read;
    private readonly Header _header;

    /// <param name="read">Returns the bytes at an offset. It is only called for ranges within the file.</param>
    public BoltDatabase(long length, Func<long, int, byte[]> read)
    {
        (_length, _read) = (length, read);
        Header? first = ReadHeader(0), second = null;
        // The second header is one page into the file, and a damaged first header does not give the page size.
        for (int size = MinPageSize; size <= MaxPageSize && second is null; size *= 2)
            second = ReadHeader(size) is { } found && found.PageSize == size ? found : null;
        HasDamagedHeader = first is null || second is null;
        _header = (first is null || second?.Transaction > first.Transaction ? second : first)
            ?? throw new InvalidDataException("it has no valid BoltDB header");
    }

    /// <summary>Whether only one header is valid. The other may have described a later transaction.</summary>
    public bool HasDamagedHeader { get; }

    /// <summary>Returns the value of a key.</summary>
    public ReadOnlyMemory<byte> Get(string bucket, string key) =>
        Find(OpenBucket(bucket), key) ?? throw new InvalidDataException($"the bucket {bucket} lacks the key {key}");

    /// <summary>Lists the Raft entries above an index.</summary>
    public IEnumerable<LogEntry> ReadLog(ulong after)
    {
        byte[] start = new byte[sizeof(ulong)];
        WriteUInt64BigEndian(start, after);
        foreach (Row row in ListRows(OpenBucket("logs"), start))
        {
            LogEntry entry = Decode(row);
            if (entry.Index > after) yield return entry;
        }
    }

    private static LogEntry Decode(Row row)
    {
        if (row.Key.Length != sizeof(ulong)) throw new InvalidDataException("a key of the log is not an index");
        ulong index = ReadUInt64BigEndian(row.Key.Span);
        var reader = new MsgPackReader(row.Value.Span);
        BoltEntry? entry = BoltEntryCodec.Read(ref reader);
        return !reader.Failed && reader.AtEnd && entry is { Term: > 0, Type: <= byte.MaxValue } && entry.Index == index
            ? new LogEntry(index, entry.Term, (EntryType)entry.Type, entry.Data, entry.Extensions)
            : throw new InvalidDataException($"entry {index} cannot be decoded");
    }

    private Header? ReadHeader(long offset)
    {
        if (offset + PageHeaderSize + HashedSize + sizeof(ulong) > _length) return null;
        ReadOnlySpan<byte> bytes = _read(offset + PageHeaderSize, HashedSize + sizeof(ulong));
        ulong fnv = 0xcbf29ce484222325;
        foreach (byte value in bytes[..HashedSize]) fnv = unchecked((fnv ^ value) * 0x100000001b3);
        int pageSize = ReadInt32LittleEndian(bytes[8..]);
        bool isValid = ReadUInt32LittleEndian(bytes) == Magic && ReadUInt32LittleEndian(bytes[4..]) == FormatVersion
            && pageSize is >= MinPageSize and <= MaxPageSize && ReadUInt64LittleEndian(bytes[HashedSize..]) == fnv;
        return isValid ? new Header(pageSize, ReadUInt64LittleEndian(bytes[16..]), ReadUInt64LittleEndian(bytes[48..])) : null;
    }

    /// <summary>Returns a bucket's root page. A small bucket has that page inside its value.</summary>
    private ReadOnlyMemory<byte> OpenBucket(string name)
    {
        if (Find(ReadPage(_header.Root), name) is not { Length: >= BucketHeaderSize } bucket)
            throw new InvalidDataException($"the bucket {name} is missing");
        return ReadUInt64LittleEndian(bucket.Span) is > 0 and var root ? ReadPage(root) : bucket[BucketHeaderSize..];
    }

    private ReadOnlyMemory<byte>? Find(ReadOnlyMemory<byte> root, string name)
    {
        byte[] key = Encoding.UTF8.GetBytes(name);
        foreach (Row row in ListRows(root, key))
        {
            if (row.Key.Span.SequenceEqual(key)) return row.Value;
        }

        return null;
    }

    private byte[] ReadPage(ulong number)
    {
        long pages = _length / _header.PageSize;
        if (number < 2 || number >= (ulong)pages) throw new InvalidDataException($"page {number} is outside the file");
        long offset = (long)number * _header.PageSize;
        byte[] page = _read(offset, _header.PageSize);
        long size = (ReadUInt32LittleEndian(page.AsSpan(12)) + 1L) * _header.PageSize;
        if (ReadUInt64LittleEndian(page) != number || size > Math.Min(_length - offset, Array.MaxLength))
            throw new InvalidDataException($"page {number} has an invalid header");
        return size == page.Length ? page : _read(offset, (int)size);
    }

    /// <summary>Lists a tree's rows in order, beginning with the leaf that would contain a key.</summary>
    private IEnumerable<Row> ListRows(ReadOnlyMemory<byte> page, byte[] start)
    {
        var pending = new Stack<ulong>();
        var visited = new HashSet<ulong>();
        ReadOnlyMemory<byte> previous = default;
        while (true)
        {
            Row[] rows = ParseRows(page, out bool isLeaf);
            if (rows.Length == 0 && visited.Count > 0) throw new InvalidDataException($"page {ReadUInt64LittleEndian(page.Span)} is empty");
            for (int i = rows.Length - 1; i >= 0 && !isLeaf; i--)
            {
                if (!visited.Add(rows[i].Child)) throw new InvalidDataException($"page {rows[i].Child} is used twice");
                pending.Push(rows[i].Child);
                if (rows[i].Key.Span.SequenceCompareTo(start) <= 0) break;
            }

            foreach (Row row in isLeaf ? rows : [])
            {
                if (row.Key.Span.SequenceCompareTo(previous.Span) <= 0) throw new InvalidDataException("its keys are not in order");
                previous = row.Key;
                yield return row;
            }

            if (!pending.TryPop(out ulong next)) yield break;
            page = ReadPage(next);
        }
    }

    /// <summary>BoltDB writes keys and values directly behind the rows, without gaps. That reveals a damaged row count or length.</summary>
    private static Row[] ParseRows(ReadOnlyMemory<byte> page, out bool isLeaf)
    {
        if (page.Length < PageHeaderSize) throw new InvalidDataException("a bucket is truncated");
        ReadOnlySpan<byte> bytes = page.Span;
        ushort kind = ReadUInt16LittleEndian(bytes[8..]);
        var rows = new Row[ReadUInt16LittleEndian(bytes[10..])];
        long end = PageHeaderSize + ((long)rows.Length * RowSize);
        isLeaf = kind == Leaf;
        bool isValid = end <= page.Length && (isLeaf || (kind == Branch && rows.Length > 0));
        for (int i = 0; i < rows.Length && isValid; i++)
        {
            int offset = PageHeaderSize + (i * RowSize);
            ReadOnlySpan<byte> row = bytes.Slice(offset, RowSize), key = isLeaf ? row[4..] : row;
            long start = offset + (long)ReadUInt32LittleEndian(key), keyLength = ReadUInt32LittleEndian(key[4..]);
            long valueLength = isLeaf ? ReadUInt32LittleEndian(row[12..]) : 0;
            isValid = start == end && start + keyLength + valueLength <= page.Length;
            if (!isValid) break;
            end += keyLength + valueLength;
            rows[i] = new Row(
                page.Slice((int)start, (int)keyLength), page.Slice((int)(start + keyLength), (int)valueLength),
                isLeaf ? 0 : ReadUInt64LittleEndian(row[8..]));
        }

        return isValid ? rows : throw new InvalidDataException($"page {ReadUInt64LittleEndian(bytes)} has invalid rows");
    }

    private sealed record Header(int PageSize, ulong Root, ulong Transaction);

    /// <summary>A leaf's row has a value, and a branch's row has a child page.</summary>
    private readonly record struct Row(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, ulong Child);
}
