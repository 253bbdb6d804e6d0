namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// What a rule grants. A level grants those below it, and <see cref="Deny"/> nothing. Where several rules speak of the same name the
/// greatest counts.
/// </summary>
internal enum AccessLevel : byte
{
    /// <summary>No rule says anything.</summary>
    None,
    Read,

    /// <summary>Keys alone know it: listing below a prefix.</summary>
    List,
    Write,
    Deny,
}

internal static class AccessLevels
{
    /// <summary>Without regard to case.</summary>
    public static AccessLevel Parse(string text) => text.ToLowerInvariant() switch
    {
        "read" => AccessLevel.Read,
        "list" => AccessLevel.List,
        "write" => AccessLevel.Write,
        "deny" => AccessLevel.Deny,
        _ => AccessLevel.None,
    };

    public static bool Grants(this AccessLevel level, AccessLevel wanted) => level >= wanted && level != AccessLevel.Deny;

    /// <summary>Of two rules for the same name the one that counts.</summary>
    public static AccessLevel Stronger(AccessLevel left, AccessLevel right) => left > right ? left : right;
}
