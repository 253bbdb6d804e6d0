namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Read access to a set of config entries.</summary>
internal interface IConfigEntrySource
{
    /// <summary>Finds an entry by kind and case-insensitive name.</summary>
    IConfigEntry? Find(string kind, string name);

    /// <summary>Returns all entries of a kind, sorted by name.</summary>
    IReadOnlyList<IConfigEntry> GetByKind(string kind);
}

/// <summary>Config entries that can also be found by the services that they reference.</summary>
internal interface IIndexedEntries : IConfigEntrySource
{
    /// <summary>Returns the entries whose <see cref="RelatedServices"/> include a case-insensitive name, sorted by kind and name.</summary>
    IReadOnlyList<IConfigEntry> GetReferrers(string service);
}

/// <summary>The config entries against which <see cref="ConfigEntryGraph"/> validates a change.</summary>
internal interface IValidatedEntries : IIndexedEntries
{
    /// <summary>
    /// Returns the intentions that can be inconsistent after a change to a service's entries, sorted by name: those whose destination's
    /// chain reads these entries, and those that are inconsistent already. Every server must reject the change for either.
    /// </summary>
    IEnumerable<IConfigEntry> GetIntentionsToCheck(string service);

    /// <summary>Returns the intentions that name a JWT provider.</summary>
    IReadOnlyList<IConfigEntry> GetJwtIntentions();
}

internal static class ConfigEntrySource
{
    public static T? Find<T>(this IConfigEntrySource source, string kind, string name)
        where T : class, IConfigEntry => source.Find(kind, name) as T;
}
