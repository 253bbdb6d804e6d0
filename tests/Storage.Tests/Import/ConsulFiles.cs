using System.Buffers;
using System.Buffers.Binary;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Tests.Import;

/// <summary>Writes Consul's log formats. The recordings show that the readers understand the real files; these add variety.</summary>
internal static class ConsulFiles
{
    public static List<LogEntry> CreateEntries(Random random, ulong first, int count) =>
    [
        .. Enumerable.Range(0, count).Select(i => new LogEntry(
            first + (ulong)i, Term: 2, EntryType.Command, CreateBytes(random, random.Next(20) == 0 ? 3000 : 60), CreateBytes(random, 3))),
    ];

    public static string[] Describe(IEnumerable<LogEntry> entries) =>
    [
        .. entries.Select(static each =>
            $"{each.Index} {each.Term} {each.Type} {Convert.ToHexString(each.Data.Span)} {Convert.ToHexString(each.Extensions.Span)}"),
    ];

    /// <param name="lastBatch">The offset at which the last batch begins.</param>
    public static byte[] WriteSegment(ulong id, IReadOnlyList<LogEntry[]> batches, out int lastBatch)
    {
        using var file = new MemoryStream();
        using var writer = new BinaryWriter(file);
        foreach (ulong value in (ulong[])[0x58EB6B0D, batches[0][0].Index, id, 1]) writer.Write(value);
        int start = lastBatch = 0;
        foreach (LogEntry[] batch in batches)
        {
            foreach (byte[] entry in batch.Select(EncodeForSegment))
            {
                writer.Write(1);
                writer.Write(entry.Length);
                writer.Write(entry);
                writer.Write(new byte[-entry.Length & 7]);
            }

            uint crc = Crc32C.Compute(file.ToArray().AsSpan(start));
            writer.Write(3);
            writer.Write(crc);
            (lastBatch, start) = (start, (int)file.Length);
        }

        return file.ToArray();
    }

    /// <summary>Writes a database whose bucket <c>logs</c> has at most a given number of rows on each page.</summary>
    public static byte[] WriteBolt(IReadOnlyList<LogEntry> entries, int pageSize, int rowsPerPage)
    {
        using var file = new MemoryStream();
        file.Write(new byte[2 * pageSize]);
        List<(byte[] Key, byte[] Value)> rows = [.. entries.Select(static each => (BigEndian(each.Index), EncodeForBolt(each)))];
        bool isLeaf = true;
        do
        {
            rows = [.. rows.Chunk(rowsPerPage).Select(page => (page[0].Key, WritePage(file, pageSize, page, isLeaf)))];
            isLeaf = false;
        }
        while (rows.Count > 1);

        byte[] root = WritePage(file, pageSize, [("logs"u8.ToArray(), [.. rows[0].Value, .. new byte[8]])], isLeaf: true);
        byte[] bytes = file.ToArray();
        for (int page = 0; page < 2; page++)
        {
            Span<byte> header = bytes.AsSpan((page * pageSize) + 16, 64);
            BinaryPrimitives.WriteUInt32LittleEndian(header, 0xED0CDAED);
            header[4] = 2;
            BinaryPrimitives.WriteInt32LittleEndian(header[8..], pageSize);
            root.CopyTo(header[16..]);
            header[48] = (byte)page;
            ulong fnv = 0xcbf29ce484222325;
            foreach (byte value in header[..56]) fnv = unchecked((fnv ^ value) * 0x100000001b3);
            BinaryPrimitives.WriteUInt64LittleEndian(header[56..], fnv);
        }

        return bytes;
    }

    /// <returns>The page's number, as a branch stores it.</returns>
    private static byte[] WritePage(MemoryStream file, int pageSize, (byte[] Key, byte[] Value)[] rows, bool isLeaf)
    {
        using var writer = new BinaryWriter(file, System.Text.Encoding.UTF8, leaveOpen: true);
        byte[][] contents = [.. rows.Select(row => isLeaf ? [.. row.Key, .. row.Value] : row.Key)];
        int size = 16 + (16 * rows.Length) + contents.Sum(static each => each.Length), distance = 16 * rows.Length;
        long number = file.Length / pageSize;
        writer.Write(number);
        writer.Write((ushort)(isLeaf ? 2 : 1));
        writer.Write((ushort)rows.Length);
        writer.Write((size - 1) / pageSize);
        for (int i = 0; i < rows.Length; distance += contents[i++].Length - 16)
        {
            if (isLeaf) writer.Write(0);
            writer.Write(distance);
            writer.Write(rows[i].Key.Length);
            if (isLeaf) writer.Write(rows[i].Value.Length);
            else writer.Write(rows[i].Value);
        }

        foreach (byte[] content in contents) writer.Write(content);
        writer.Write(new byte[-size & (pageSize - 1)]);
        return BitConverter.GetBytes(number);
    }

    private static byte[] EncodeForSegment(LogEntry entry)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (ulong value in (ulong[])[entry.Index, entry.Term, (ulong)entry.Type]) writer.Write7BitEncodedInt64((long)value);
        foreach (ReadOnlyMemory<byte> part in (ReadOnlyMemory<byte>[])[entry.Data, entry.Extensions])
        {
            writer.Write7BitEncodedInt(part.Length);
            writer.Write(part.Span);
        }

        writer.Write(new byte[15]);
        return bytes.ToArray();
    }

    private static byte[] EncodeForBolt(LogEntry entry)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(output);
        writer.WriteMapHeader(5);
        writer.WriteKey("Data"u8);
        writer.WriteBytes(entry.Data.Span);
        writer.WriteKey("Extensions"u8);
        writer.WriteBytes(entry.Extensions.Span);
        writer.WriteKey("Index"u8);
        writer.WriteUInt64(entry.Index);
        writer.WriteKey("Term"u8);
        writer.WriteUInt64(entry.Term);
        writer.WriteKey("Type"u8);
        writer.WriteUInt64((ulong)entry.Type);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] BigEndian(ulong value) => BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(value));

    private static byte[] CreateBytes(Random random, int maxLength)
    {
        byte[] bytes = new byte[random.Next(maxLength)];
        random.NextBytes(bytes);
        return bytes;
    }
}
