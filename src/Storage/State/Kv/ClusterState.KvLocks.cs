namespace Consul.Fast.Storage.State;

public sealed partial class ClusterState
{
    /// <summary>Returns whether a key is anywhere below the folder of a held lock, other than the root.</summary>
    public bool IsBelowLockFolder(ReadOnlySpan<byte> key)
    {
        for (int slash = key.LastIndexOf((byte)'/'); slash > 0; slash = key[..slash].LastIndexOf((byte)'/'))
        {
            if (Tables.KvLockFolders.TryGet(key[..(slash + 1)], out _)) return true;
        }

        return false;
    }
}
