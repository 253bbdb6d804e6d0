namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>The value type of a key, which also determines how sources are merged.</summary>
internal enum KeyType
{
    /// <summary>Scalars: the last source that sets one wins.</summary>
    String,
    /// <summary>A string that contains a duration.</summary>
    Duration,
    Bool,
    Int,
    UInt,
    Float,

    /// <summary>Lists: all sources append.</summary>
    StringList,
    BlockList,
    FreeMapList,

    /// <summary>Maps with arbitrary keys: a later entry completely replaces an earlier entry.</summary>
    StringMap,
    StringListMap,
    BlockMap,
    FreeMap,

    /// <summary>A block with fixed keys, which are merged individually.</summary>
    Block,
}

/// <summary>When a key was introduced in Consul: the original core, later additions, or service mesh and Enterprise.</summary>
internal enum KeyTier
{
    A,
    B,
    C,
}

/// <summary>The effect of setting a key.</summary>
internal enum KeyEffect
{
    /// <summary>The key is supported.</summary>
    Effective,

    /// <summary>The value is validated and retained, but the feature is not implemented, which is logged.</summary>
    NotYet,

    /// <summary>
    /// The key enables a security feature that is not implemented. Setting it is an error, because the protection would be missing.
    /// </summary>
    MissingGuard,

    /// <summary>Accepted, but overridden by a built-in value.</summary>
    Fixed,

    /// <summary>Obsolete: accepted and ignored.</summary>
    Ignored,

    /// <summary>Consul Enterprise: accepted with a warning and ignored.</summary>
    Enterprise,

    /// <summary>Consul Enterprise: setting it is an error.</summary>
    Refused,
}

/// <summary>A configuration key. A single table of all keys drives files, flags and environment variables.</summary>
/// <param name="Path">The dot-separated path; <c>[]</c> marks list items, and <c>&lt;name&gt;</c> an arbitrary name.</param>
/// <param name="Tier">Null for keys derived from a record type.</param>
/// <param name="Reloadable">
/// Whether a reload applies a changed value; other keys keep their startup value. Applies to each key of a block individually.
/// </param>
/// <param name="Like">The path of another block whose keys this block shares.</param>
/// <param name="Alias">An alternative name that files may use.</param>
/// <param name="Replaces">The paths of the older keys that this key supersedes; they receive its value.</param>
internal sealed record ConfigKey(
    string Path, KeyType Type, KeyTier? Tier, KeyEffect Effect, bool Reloadable = false, string? Like = null, string? Alias = null,
    string[]? Replaces = null)
{
    /// <summary>The last segment of the path.</summary>
    public string Name => Segments(Path)[^1];

    /// <summary>
    /// Splits a path into segments. A dot before a digit is part of a name (<c>disable_compat_1.9</c>), because no segment starts with a
    /// digit.
    /// </summary>
    public static string[] Segments(string path)
    {
        var result = new List<string>();
        int start = 0;
        for (int i = 0; i < path.Length; i++)
        {
            if (path[i] != '.' || char.IsAsciiDigit(path[i + 1])) continue;
            result.Add(path[start..i]);
            start = i + 1;
        }

        result.Add(path[start..]);
        return [.. result];
    }
}
