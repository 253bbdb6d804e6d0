namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// The access that a rule grants. Each level includes the levels below it, except <see cref="Deny"/>, which grants nothing. If several
/// rules apply to the same name, the highest value takes precedence.
/// </summary>
internal enum AccessLevel : byte
{
    /// <summary>No rule applies.</summary>
    None,
    Read,

    /// <summary>Allows listing the keys under a prefix. Valid only for keys.</summary>
    List,
    Write,
    Deny,
}

internal static class AccessLevels
{
    /// <summary>Parses a level, ignoring case.</summary>
    public static AccessLevel Parse(string text) => text.ToLowerInvariant() switch
    {
        "read" => AccessLevel.Read,
        "list" => AccessLevel.List,
        "write" => AccessLevel.Write,
        "deny" => AccessLevel.Deny,
        _ => AccessLevel.None,
    };

    public static bool Grants(this AccessLevel level, AccessLevel wanted) => level >= wanted && level != AccessLevel.Deny;

    /// <summary>Returns the level that takes precedence when two rules apply to the same name.</summary>
    public static AccessLevel Stronger(AccessLevel left, AccessLevel right) => left > right ? left : right;
}
