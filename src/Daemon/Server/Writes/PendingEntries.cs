using System.Runtime.InteropServices;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// The config entry and intention writes that are proposed but not applied. A write that matches the stored entry is a no-op only if none
/// of them changes that entry first. Thread safe.
/// </summary>
internal sealed class PendingEntries
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Kind, string Name), LinkedList<IConfigEntry?>> _writes = [];

    /// <summary>Returns whether a pending write can change an entry. Call this before reading the state.</summary>
    /// <param name="except">Ignores the writes that store this content; null to ignore none.</param>
    public bool MayChange(string kind, string name, IConfigEntry? except = null)
    {
        (string, string) key = GetKey(kind, name);
        lock (_gate)
        {
            return _writes.TryGetValue(key, out LinkedList<IConfigEntry?>? writes)
                && (except is null || writes.Any(written => written is null || !ConfigEntryRules.Same(written, except)));
        }
    }

    /// <summary>Records a write until the result is disposed.</summary>
    /// <param name="written">Null if the write deletes the entry, or changes a part of it.</param>
    public Registration Add(string kind, string name, IConfigEntry? written = null)
    {
        (string, string) key = GetKey(kind, name);
        lock (_gate) return new(this, key, (CollectionsMarshal.GetValueRefOrAddDefault(_writes, key, out _) ??= new()).AddLast(written));
    }

    private static (string, string) GetKey(string kind, string name) => (kind, name.ToLowerInvariant());

    public readonly struct Registration(PendingEntries pending, (string, string) key, LinkedListNode<IConfigEntry?> write) : IDisposable
    {
        public void Dispose()
        {
            lock (pending._gate)
            {
                LinkedList<IConfigEntry?> writes = write.List!;
                writes.Remove(write);
                if (writes.Count == 0) pending._writes.Remove(key);
            }
        }
    }
}
