using System.Runtime.InteropServices;
using System.Text;

namespace Consul.Fast.Daemon.Server;

internal enum ClaimKind
{
    /// <summary>All nodes, services and checks together.</summary>
    Catalog,
    Node,
    NodeId,
    Service,
    Check,
    ConfigEntry,
    PreparedQuery,
    AclObject,
}

/// <summary>How a write uses a record, from the weakest to the strongest. <see cref="RecordLock"/> decides which share a lock.</summary>
internal enum ClaimMode
{
    /// <summary>Its authorization depends on the record's existence and owner.</summary>
    Read,

    /// <summary>It changes the record, but neither its existence nor its owner.</summary>
    Update,

    /// <summary>It may also create or delete the record, which has the claim's owner whenever it exists.</summary>
    Write,

    /// <summary>It may change the owner, or it depends on more of the record than its owner.</summary>
    Replace,
}

/// <param name="Owner">The part of the record that decides who may write it, such as the service name of an instance.</param>
internal readonly record struct Claim(ClaimMode Mode, string Owner = "")
{
    public static Claim Read => new(ClaimMode.Read);

    public static Claim Replace => new(ClaimMode.Replace);

    /// <summary>Returns the weakest claim that includes both claims.</summary>
    public Claim Combine(Claim other) =>
        Mode != ClaimMode.Read && other.Mode != ClaimMode.Read && Owner != other.Owner ? Replace : Mode >= other.Mode ? this : other;
}

/// <summary>The lock on one record. It remembers the claims of holders that have left, because a later holder may undo them.</summary>
internal readonly record struct RecordLock(int Holders, Claim Strongest, bool WasRead)
{
    /// <summary>Returns whether a write can join the holders.</summary>
    public bool Admits(Claim claim) => Strongest.Combine(claim).Mode switch
    {
        ClaimMode.Replace => false,
        ClaimMode.Write => !WasRead && claim.Mode != ClaimMode.Read,
        _ => true,
    };

    public RecordLock With(Claim claim) => new(Holders + 1, Strongest.Combine(claim), WasRead || claim.Mode == ClaimMode.Read);
}

/// <summary>
/// The records that one write changes, or that its authorization reads. A record is identified by its kind and a hash of its name, so a
/// collision only orders two writes needlessly. Not thread safe.
/// </summary>
internal sealed class RecordClaims
{
    /// <summary>The number of a name's characters that are hashed.</summary>
    public const int NameLengthMax = 256;

    private readonly Dictionary<long, Claim> _records = [];

    public int Count => _records.Count;

    /// <param name="scope">The node of a service or check, or the kind of a config entry.</param>
    public void Add(Claim claim, ClaimKind kind, string name, string scope = "")
    {
        ref Claim strongest = ref CollectionsMarshal.GetValueRefOrAddDefault(_records, Identify(kind, name, scope), out _);
        strongest = strongest.Combine(claim);
    }

    public void Clear() => _records.Clear();

    public Dictionary<long, Claim>.Enumerator GetEnumerator() => _records.GetEnumerator();

    /// <summary>Ignores all that a table's key ignores: the case of a name, and the hyphens of a UUID.</summary>
    private static long Identify(ClaimKind kind, string name, string scope)
    {
        bool isUuid = kind is ClaimKind.NodeId or ClaimKind.PreparedQuery or ClaimKind.AclObject;
        var hash = default(HashCode);
        foreach (string part in (ReadOnlySpan<string>)[scope, "\0", name])
        {
            foreach (Rune each in part.AsSpan(0, Math.Min(part.Length, NameLengthMax)).EnumerateRunes())
            {
                if (!isUuid || each.Value != '-') hash.Add(Rune.ToLowerInvariant(each).Value);
            }
        }

        return ((long)kind << 32) | (uint)hash.ToHashCode();
    }
}
