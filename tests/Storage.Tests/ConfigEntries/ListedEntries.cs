using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;

namespace Consul.Fast.Storage.Tests.ConfigEntries;

/// <summary>An in-memory config entry source that needs no state store.</summary>
internal sealed class ListedEntries : IConfigEntrySource
{
    private readonly SortedDictionary<(string Kind, string Name), IConfigEntry> _entries = [];

    public IEnumerable<IConfigEntry> All => _entries.Values;

    public void Add(IConfigEntry entry) => _entries[(entry.EntryKind, entry.Name)] = entry;

    public void Remove(string kind, string name) => _entries.Remove((kind, name));

    public IConfigEntry? Find(string kind, string name) => _entries.GetValueOrDefault((kind, name));

    public IReadOnlyList<IConfigEntry> GetByKind(string kind) => [.. _entries.Values.Where(entry => entry.EntryKind == kind)];
}
