using System.Text;

namespace Consul.Fast.Daemon.Server;

internal enum ClaimKind
{
    Node,
    NodeId,
    Service,
    Check,
    ConfigEntry,
    PreparedQuery,
    AclObject,
}

/// <summary>
/// The records that one write changes, or that its authorization reads. A record is identified by a hash of its name, so a collision only
/// orders two writes needlessly. Not thread safe.
/// </summary>
internal sealed class RecordClaims
{
    /// <summary>For each record, whether the write may change it.</summary>
    private readonly Dictionary<int, bool> _records = [];

    public int Count => _records.Count;

    /// <param name="scope">The node of a service or check, or the kind of a config entry.</param>
    public void Read(ClaimKind kind, string name, string scope = "") => _records.TryAdd(Hash(kind, name, scope), false);

    /// <inheritdoc cref="Read"/>
    public void Write(ClaimKind kind, string name, string scope = "") => _records[Hash(kind, name, scope)] = true;

    public void Clear() => _records.Clear();

    public Dictionary<int, bool>.Enumerator GetEnumerator() => _records.GetEnumerator();

    /// <summary>Ignores all that a table's key ignores: the case of a name, and the hyphens of a UUID.</summary>
    private static int Hash(ClaimKind kind, string name, string scope)
    {
        bool isUuid = kind is ClaimKind.NodeId or ClaimKind.PreparedQuery or ClaimKind.AclObject;
        var hash = default(HashCode);
        hash.Add((int)kind);
        foreach (string part in (ReadOnlySpan<string>)[scope, "\0", name])
        {
            foreach (Rune each in part.EnumerateRunes())
            {
                if (!isUuid || each.Value != '-') hash.Add(Rune.ToLowerInvariant(each).Value);
            }
        }

        return hash.ToHashCode();
    }
}
