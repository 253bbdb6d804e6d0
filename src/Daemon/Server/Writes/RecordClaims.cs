using System.Runtime.InteropServices;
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

/// <summary>How a write uses a record, from the weakest to the strongest.</summary>
internal enum ClaimMode
{
    /// <summary>Its authorization depends on the record. Takes a shared lock.</summary>
    Read,

    /// <summary>It changes nothing on which an authorization depends. Takes a shared lock, but no later update overtakes it.</summary>
    Update,

    /// <summary>It may create or delete the record, or change who may write it. Takes an exclusive lock.</summary>
    Replace,
}

/// <summary>
/// The records that one write changes, or that its authorization reads. A record is identified by a hash of its name, so a collision only
/// orders two writes needlessly. Not thread safe.
/// </summary>
internal sealed class RecordClaims
{
    private readonly Dictionary<int, ClaimMode> _records = [];

    public int Count => _records.Count;

    /// <param name="scope">The node of a service or check, or the kind of a config entry.</param>
    public void Add(ClaimMode mode, ClaimKind kind, string name, string scope = "")
    {
        ref ClaimMode strongest = ref CollectionsMarshal.GetValueRefOrAddDefault(_records, Hash(kind, name, scope), out _);
        if (mode > strongest) strongest = mode;
    }

    public void Clear() => _records.Clear();

    public Dictionary<int, ClaimMode>.Enumerator GetEnumerator() => _records.GetEnumerator();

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
