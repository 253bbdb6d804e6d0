using Consul.Fast.Daemon.Cache.Core;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>
/// Protects a waiting lookup's entries from eviction, also between two waits. In a full cache, the members' results would otherwise evict
/// each other and be fetched again without end.
/// </summary>
internal sealed class HeldEntries(AgentCache cache) : IDisposable
{
    private CacheEntry[] _entries = [];

    public void Replace(CacheEntry[] entries)
    {
        lock (cache.Gate)
        {
            foreach (CacheEntry entry in entries) cache.Core.SetWaiting(entry, isWaiting: true);
            foreach (CacheEntry entry in _entries) cache.Core.SetWaiting(entry, isWaiting: false);
            _entries = entries;
        }
    }

    public void Dispose()
    {
        if (_entries.Length > 0) Replace([]);
    }
}
