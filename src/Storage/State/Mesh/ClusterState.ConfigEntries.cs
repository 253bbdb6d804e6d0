using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Queries for config entries and data derived from them. All return the index of the whole table.</summary>
public sealed partial class ClusterState
{
    /// <summary>Returns a config entry by kind and name, or null if there is none.</summary>
    /// <param name="kind">One of <see cref="ConfigEntryKinds"/>.</param>
    public QueryResult<IConfigEntry?> ConfigEntry(string kind, string name, WatchSet? watches) =>
        new(IndexOf(IndexNames.ConfigEntries), new ConfigEntrySource(this, watches).Find(kind, name));

    /// <summary>Returns all entries of a kind, ordered by name.</summary>
    public QueryResult<IReadOnlyList<IConfigEntry>> ConfigEntries(string kind, WatchSet? watches) =>
        new(IndexOf(IndexNames.ConfigEntries), new ConfigEntrySource(this, watches).GetByKind(kind));

    /// <summary>Returns all entries of several kinds, ordered by kind and name.</summary>
    public QueryResult<IReadOnlyList<IConfigEntry>> ConfigEntries(IEnumerable<string> kinds, WatchSet? watches)
    {
        var source = new ConfigEntrySource(this, watches);
        return new(
            IndexOf(IndexNames.ConfigEntries), [.. kinds.Distinct().Order(StringComparer.Ordinal).SelectMany(source.GetByKind)]);
    }

    /// <summary>Returns a service's discovery chain, cached until any config entry changes.</summary>
    public QueryResult<ServiceChain> DiscoveryChain(DiscoveryChainQuery query, WatchSet? watches)
    {
        ServiceChain? chain = _chains.Find(query);
        if (chain is null) _chains.Keep(query, chain = CompileChain(query));
        if (watches is not null)
        {
            foreach (byte[] topic in chain.Topics) watches.AddKey(WatchTable.Generic, topic);
        }

        return new(IndexOf(IndexNames.ConfigEntries), chain);
    }

    /// <summary>Returns the services whose discovery chains may read an entry, or null if every chain may read it.</summary>
    public IReadOnlyList<string>? FindDependentChains(IConfigEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        if (entry is ProxyConfigEntry) return null;
        if (!ChainDependents.IsServiceInput(entry.EntryKind)) return [];
        return ChainDependents.Find(new ConfigEntrySource(this, watches: null), entry.Name);
    }

    /// <summary>Compiles a discovery chain, bypassing the cache.</summary>
    internal ServiceChain CompileChain(DiscoveryChainQuery query)
    {
        var watched = new WatchSet();
        var source = new ConfigEntrySource(this, watched);
        var compiler = new DiscoveryChainCompiler(query, DiscoveryChainEntries.Collect(source, query.Service));
        CompiledDiscoveryChain? chain = compiler.Compile();
        return new ServiceChain(chain, compiler.Error, source.HasFound)
        {
            Topics = [.. watched.Topics.Select(topic => watched.GetKey(topic).ToArray())],
        };
    }

    /// <summary>
    /// Resolves a proxy's settings from config entries. Returns the settings or an error, and whether any relevant entry exists.
    /// </summary>
    public QueryResult<(ServiceSettings? Settings, string? Error, bool HasEntries)> ResolvedServiceConfig(
        ServiceSettingsQuery query, WatchSet? watches)
    {
        var source = new ConfigEntrySource(this, watches);
        (ServiceSettings? settings, string? error) = ServiceSettings.Resolve(source, query);
        return new(IndexOf(IndexNames.ConfigEntries), (settings, error, source.HasFound));
    }

    private sealed class ConfigEntrySource(ClusterState state, WatchSet? watches) : IIndexedEntries
    {
        /// <summary>Whether any lookup has found an entry.</summary>
        public bool HasFound { get; private set; }

        public IConfigEntry? Find(string kind, string name)
        {
            IConfigEntry? found = state.Row(ConfigEntryWriter.Table, ConfigEntryWriter.GetKey(kind, name), watches);
            HasFound |= found is not null;
            return found;
        }

        public IReadOnlyList<IConfigEntry> GetByKind(string kind) =>
            state.Rows(ConfigEntryWriter.Table, ConfigEntryWriter.GetKey(kind, ""), watches);

        public IReadOnlyList<IConfigEntry> GetReferrers(string service) =>
            state.Rows(ChainIndex.Referrers, RowKey.GetScope(service), watches);
    }
}
