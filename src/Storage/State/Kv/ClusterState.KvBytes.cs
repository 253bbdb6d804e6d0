using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>The size of the KV table.</summary>
public sealed partial class ClusterState
{
    /// <summary>The heap bytes of the KV table.</summary>
    public long KvBytes
    {
        get
        {
            long bytes = 0;
            foreach (DirEntry entry in KvWalk([], watches: null)) bytes += entry.Key.Length + (entry.Value?.Length ?? 0) + 50;
            return bytes;
        }
    }
}
