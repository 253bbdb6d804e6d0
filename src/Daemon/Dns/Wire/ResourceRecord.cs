namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>A resource record for a response that is being built.</summary>
/// <param name="Owner">The owner name; null for the query name, which is echoed in each client's original case.</param>
/// <param name="Data">The record data in wire format, with uncompressed names.</param>
/// <param name="NameAt">The offset in the data of a name that other records' owners can point to for compression; -1 for none.</param>
internal sealed record ResourceRecord(byte[]? Owner, RecordType Type, uint Ttl, byte[] Data, int NameAt = -1);

/// <summary>A record and its additional records. Truncation keeps or drops a part as a whole.</summary>
/// <param name="main">Null for additional records that belong to no answer record.</param>
internal sealed class AnswerPart(ResourceRecord? main)
{
    public ResourceRecord? Main => main;

    /// <summary>Additional records that save the client another query.</summary>
    public List<ResourceRecord> Glue { get; } = [];

    /// <summary>Optional additional records, which truncation drops first.</summary>
    public List<ResourceRecord> Notes { get; } = [];

    public AnswerPart WithZeroTtl()
    {
        var copy = new AnswerPart(main is null ? null : main with { Ttl = 0 });
        copy.Glue.AddRange(Glue.Select(static record => record with { Ttl = 0 }));
        copy.Notes.AddRange(Notes.Select(static record => record with { Ttl = 0 }));
        return copy;
    }
}

/// <summary>The parts of a message section, and how each response selects from them.</summary>
/// <param name="Max">The maximum number of parts per response.</param>
/// <param name="IsShuffled">Whether each response has the parts in a random order.</param>
internal readonly record struct AnswerSection(IReadOnlyList<AnswerPart> Parts, int Max = int.MaxValue, bool IsShuffled = false)
{
    public static readonly AnswerSection Empty = new([]);

    /// <summary>
    /// Confines the shuffle to groups of adjacent parts: the position after each group's last part, ascending. Null for a single group.
    /// </summary>
    public IReadOnlyList<int>? GroupEnds { get; init; }
}
