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
    Rejected,
}

/// <summary>
/// The definition of a configuration key. A single table of all keys drives files, flags, environment variables, defaults and the
/// settings table in <c>docs/reference/configuration.md</c>.
/// </summary>
/// <param name="Path">The dot-separated path; <c>[]</c> marks list items, and <c>&lt;name&gt;</c> an arbitrary name.</param>
/// <param name="Reloadable">
/// Whether a reload applies a changed value; other keys keep their startup value. Applies to each key of a block individually.
/// </param>
/// <param name="Like">The path of another block whose keys this block shares.</param>
/// <param name="Alias">An alternative name that files may use.</param>
/// <param name="Replaces">The paths of the older keys that this key supersedes; they receive its value.</param>
/// <param name="Default">
/// The value of the key when no source sets it: a <c>bool</c>, an <c>int</c>, a <c>double</c>, or a string, which may be a duration.
/// Without a default, an unset key reads as empty, zero or false.
/// </param>
/// <param name="DevDefault">Replaces the other defaults in dev mode.</param>
/// <param name="ServerDefault">Replaces <paramref name="Default"/> on servers.</param>
/// <param name="ComputedDefault">Describes, in Markdown, a default that is derived from the host or from other keys.</param>
/// <param name="Description">The key's documentation, in Markdown. A newer or legacy name needs none.</param>
/// <param name="LegacyOf">For a legacy name, the path of the current key.</param>
/// <param name="IsSecret">Whether the value, or every value in the block, is a credential. Implied for names that end in "token".</param>
/// <param name="IsWordList">Whether the items are single words, such as addresses, which a variable may separate with spaces.</param>
internal sealed record ConfigKey(
    string Path, KeyType Type, KeyEffect Effect = KeyEffect.Effective, bool Reloadable = false, string? Like = null, string? Alias = null,
    string[]? Replaces = null, object? Default = null, object? DevDefault = null, object? ServerDefault = null,
    string? ComputedDefault = null, string? Description = null, string? LegacyOf = null, bool IsSecret = false, bool IsWordList = false)
{
    /// <summary>The last segment of the path.</summary>
    public string Name => Segments(Path)[^1];

    /// <summary>Returns the default for an agent's mode and role, typed like a value from a decoded source; null if it has none.</summary>
    public object? GetDefault(bool devMode, bool server)
    {
        object? value = (devMode ? DevDefault : null) ?? (server ? ServerDefault : null) ?? Default;
        return value is int number ? (long)number : value;
    }

    /// <summary>
    /// Splits a path into segments. A dot before a digit is part of a name (<c>disable_compat_1.9</c>), because no segment starts with a
    /// digit.
    /// </summary>
    public static string[] Segments(string path)
    {
        int count = 1;
        for (int i = 0; i < path.Length; i++) count += IsSeparator(path, i) ? 1 : 0;
        string[] result = new string[count];
        int start = 0, next = 0;
        for (int i = 0; i < path.Length; i++)
        {
            if (!IsSeparator(path, i)) continue;
            result[next++] = path[start..i];
            start = i + 1;
        }

        result[next] = path[start..];
        return result;
    }

    private static bool IsSeparator(string path, int index) => path[index] == '.' && !char.IsAsciiDigit(path[index + 1]);
}
