using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Definitions;

/// <summary>
/// Typed access to the keys of one block. A reader requests every key that its block allows, so running it against
/// <see cref="Schema.KeyCollector"/> yields the block's schema.
/// </summary>
/// <remarks>An <c>alias</c> is an alternative key name that files may use. Lists, maps and blocks are null if the key is not set.</remarks>
internal abstract class BlockFields
{
    public abstract bool Has(string key);

    public abstract string Text(string key, string? alias = null);

    public abstract bool Flag(string key, string? alias = null);

    /// <summary>Returns a boolean, or null if the key is not set.</summary>
    public bool? OptionalFlag(string key)
    {
        bool value = Flag(key);
        return Has(key) ? value : null;
    }

    /// <param name="key">The key.</param>
    /// <param name="alias">An alternative key name.</param>
    /// <param name="value">The default if the key is not set.</param>
    public abstract long Int(string key, string? alias = null, long value = 0);

    public abstract long DurationNs(string key, string? alias = null);

    public abstract IReadOnlyList<string>? Strings(string key, string? alias = null);

    public abstract SortedMap<string>? StringMap(string key);

    public abstract SortedMap<IReadOnlyList<string>?>? StringListMap(string key);

    public abstract FreeMap? FreeMap(string key);

    public abstract T? Block<T>(string key, Func<BlockFields, T> read)
        where T : class;

    public abstract IReadOnlyList<T>? Blocks<T>(string key, Func<BlockFields, T> read);

    public abstract SortedMap<T>? BlockMap<T>(string key, Func<BlockFields, T> read);

    /// <summary>Reports an invalid value.</summary>
    public abstract void ReportError(string error);
}
