using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Lists keys, grouped into folders by a separator.</summary>
internal static class KvKeys
{
    /// <summary>
    /// Returns the distinct keys in byte order, each truncated after the first separator that follows the prefix. A folder is included if
    /// the caller can read any key in it.
    /// </summary>
    public static List<ReadOnlyMemory<byte>> Cut(
        KvRange entries, int prefixLength, ReadOnlySpan<byte> separator, Authorizer rights, out bool hasHidden)
    {
        hasHidden = false;
        var keys = new List<ReadOnlyMemory<byte>>();
        foreach (DirEntry entry in entries)
        {
            if (!rights.ReadsKeys && !rights.MayReadKey(entry.Key))
            {
                hasHidden = true;
                continue;
            }

            ReadOnlyMemory<byte> key = entry.Key;
            int at = separator.IsEmpty ? -1 : key.Span[prefixLength..].IndexOf(separator);
            if (at >= 0) key = key[..(prefixLength + at + separator.Length)];
            // Keys that truncate to the same folder are adjacent.
            if (keys.Count == 0 || !keys[^1].Span.SequenceEqual(key.Span)) keys.Add(key);
        }

        return keys;
    }
}
