using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>Encodes a response's records in wire format, one part at a time.</summary>
internal sealed class RecordStore
{
    /// <summary>The size of the type, class, TTL and data length fields.</summary>
    private const int FixedBytes = 10;

    private const ushort ClassInternet = 1;

    /// <summary>The offset of the serial number from the end of an SOA record.</summary>
    private const int SerialFromEnd = 20;

    private readonly List<byte> _data = [];
    private readonly List<EncodedRecord> _records = [];
    private int _serialAt = -1;

    public EncodedPart Add(AnswerPart part)
    {
        int main = -1;
        ReadOnlySpan<byte> name = default;
        int nameAt = 0;
        if (part.Main is { } record)
        {
            main = _records.Count;
            Add(record, default, 0);
            if (record.NameAt >= 0) name = record.Data.AsSpan(record.NameAt);
            nameAt = _data.Count - name.Length;
        }

        int first = _records.Count;
        foreach (ResourceRecord glue in part.Glue) Add(glue, name, nameAt);
        int notes = _records.Count;
        foreach (ResourceRecord note in part.Notes) Add(note, name, nameAt);
        return new EncodedPart(main, first, Measure(first, notes), Measure(notes, _records.Count));
    }

    public (byte[] Data, EncodedRecord[] Records, int SerialAt) End() => ([.. _data], [.. _records], _serialAt);

    /// <param name="name">An uncompressed name that precedes the record and can be a compression target; empty for none.</param>
    /// <param name="nameAt">The offset of that name.</param>
    private void Add(ResourceRecord record, ReadOnlySpan<byte> name, int nameAt)
    {
        int labelsAt = _data.Count, labels = 0, tailAt = -1, tailLength = 0;
        if (record.Owner is { } owner)
        {
            labels = OwnLabels(owner, name, out int tail);
            if (tail >= 0) (tailAt, tailLength) = (nameAt + tail, owner.Length - labels);
            _data.AddRange(owner.AsSpan(0, labels));
        }

        int bodyAt = _data.Count;
        Span<byte> head = stackalloc byte[FixedBytes];
        BinaryPrimitives.WriteUInt16BigEndian(head, (ushort)record.Type);
        BinaryPrimitives.WriteUInt16BigEndian(head[2..], ClassInternet);
        BinaryPrimitives.WriteUInt32BigEndian(head[4..], record.Ttl);
        BinaryPrimitives.WriteUInt16BigEndian(head[8..], (ushort)record.Data.Length);
        _data.AddRange(head);
        _data.AddRange(record.Data);
        if (record.Type == RecordType.Soa) _serialAt = _data.Count - SerialFromEnd;
        _records.Add(new EncodedRecord(labelsAt, labels, tailAt, tailLength, bodyAt, _data.Count - bodyAt));
    }

    /// <summary>
    /// Returns the number of owner bytes before the longest suffix shared with the name, or the whole length if there is none.
    /// </summary>
    /// <param name="tail">The offset of the shared suffix in the name; -1 if there is none.</param>
    private static int OwnLabels(ReadOnlySpan<byte> owner, ReadOnlySpan<byte> name, out int tail)
    {
        for (int labels = 0; owner[labels] != 0; labels += owner[labels] + 1)
        {
            if (DnsName.IsWithin(name, owner[labels..], out tail)) return labels;
        }

        tail = -1;
        return owner.Length;
    }

    private EncodedExtras Measure(int first, int end)
    {
        int bytes = 0, tails = 0, names = 0;
        foreach (EncodedRecord record in CollectionsMarshal.AsSpan(_records)[first..end])
        {
            bytes += record.LabelsLength + record.BodyLength;
            if (record.HasQuestionName) names++;
            if (record.TailAt >= 0) tails += record.TailLength - DnsName.PointerBytes;
            if (record.HasQuestionName || record.TailAt >= 0) bytes += DnsName.PointerBytes;
        }

        return new EncodedExtras(end - first, bytes, tails, names);
    }
}
