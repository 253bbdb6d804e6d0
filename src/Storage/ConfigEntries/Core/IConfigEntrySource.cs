namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Read access to a set of config entries.</summary>
internal interface IConfigEntrySource
{
    /// <summary>Finds an entry by kind and case-insensitive name.</summary>
    IConfigEntry? Find(string kind, string name);

    /// <summary>Returns all entries of a kind, sorted by name.</summary>
    IReadOnlyList<IConfigEntry> GetByKind(string kind);
}

internal static class ConfigEntrySource
{
    public static T? Find<T>(this IConfigEntrySource source, string kind, string name)
        where T : class, IConfigEntry => source.Find(kind, name) as T;
}
