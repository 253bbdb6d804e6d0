using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Holds consecutive registrations of a snapshot: those of one node, and of the nodes whose names extend its name after a zero byte.
/// Releases up to 0.3.0 did not escape that byte in their keys, so they also saved the rows of <c>a\0b</c> as rows of <c>a</c>. Such a
/// copy would fail the restore, add an instance, or replace one.
/// </summary>
internal sealed class RegistrationGroup
{
    private List<(RegisterRequest Record, long Position)> _records = [];

    public bool IsEmpty => _records.Count == 0;

    public static bool HasZeroByte(string name) => name.Contains('\0', StringComparison.Ordinal);

    /// <summary>Returns whether the next record of the snapshot belongs to this group.</summary>
    public bool Accepts(RegisterRequest record) =>
        _records is not [({ } first, _), ..]
        || (record.PeerName == first.PeerName && (record.Node == first.Node || Extends(record.Node, first.Node)));

    /// <param name="position">The record's position in the state stream.</param>
    public void Add(RegisterRequest record, long position) => _records.Add((record, position));

    /// <summary>Empties the group, and returns its records without the copies.</summary>
    public List<(RegisterRequest Record, long Position)> TakeOriginals()
    {
        List<(RegisterRequest Record, long Position)> records = _records;
        _records = [];
        if (records is not [.., ({ } last, _)] || !HasZeroByte(last.Node)) return records;

        // An original instance follows its copies.
        var originals = new Dictionary<(string Id, ulong Index), List<Original>>();
        records.Reverse();
        records = [.. records.Where(each => !IsCopiedCheck(each.Record) && !IsCopiedInstance(each.Record, originals))];
        records.Reverse();
        return records;
    }

    private static bool Extends(string name, string prefix) =>
        HasZeroByte(name) && name.ToLowerInvariant().StartsWith(prefix.ToLowerInvariant() + '\0', StringComparison.Ordinal);

    private static bool IsCopiedCheck(RegisterRequest record) =>
        record.Check is { } check && (Extends(check.Node, record.Node) || Extends(record.Node, check.Node));

    /// <summary>An instance does not name its node, so it is a copy if an equal instance follows under a longer name.</summary>
    /// <param name="originals">The instances that follow the record. Its instance is added unless it is a copy.</param>
    private static bool IsCopiedInstance(RegisterRequest record, Dictionary<(string Id, ulong Index), List<Original>> originals)
    {
        if (record.Service is not { } service) return false;
        if (!originals.TryGetValue((service.Id, service.ModifyIndex), out List<Original>? later))
            originals.Add((service.Id, service.ModifyIndex), later = []);
        foreach (Original original in later)
        {
            // The instance "b\0c" of "a" was also saved under "a\0b". Either node may own such an instance, so both keep it.
            bool hasOwner = Extends(original.Node, record.Node) && !Extends($"{record.Node}\0{service.Id}", original.Node);
            if (hasOwner && RecordEquality.Same(original.Service, service) && original.CopiedTo.Add(record.Node)) return true;
        }

        later.Add(new Original(record.Node, service, CopiedTo: []));
        return false;
    }

    /// <param name="CopiedTo">The nodes under which its copy has been found. A second equal instance there is that node's own.</param>
    private sealed record Original(string Node, NodeService Service, HashSet<string> CopiedTo);
}
