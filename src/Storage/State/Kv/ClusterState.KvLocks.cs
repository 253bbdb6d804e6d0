using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

public sealed partial class ClusterState
{
    /// <summary>Returns whether a key is anywhere below the folder of a held lock, other than the root. Visits every lock.</summary>
    public bool IsBelowLockFolder(ReadOnlySpan<byte> key)
    {
        foreach (ByteMapEntry<byte[]> held in Tables.KvBySession.All())
        {
            int slash = held.Value.AsSpan().LastIndexOf((byte)'/');
            if (slash > 0 && key.StartsWith(held.Value.AsSpan(0, slash + 1))) return true;
        }

        return false;
    }
}
