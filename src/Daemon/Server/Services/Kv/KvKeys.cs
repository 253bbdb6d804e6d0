using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Lists keys, grouped into folders by a separator.</summary>
internal static class KvKeys
{
    /// <summary>
    /// Returns the distinct keys in byte order, each truncated after the first separator that follows the prefix. A folder is included if
    /// the caller can read any key in it.
    /// </summary>
    public static QueryResult<KeyNames> List(
        ClusterState state, KeyListRequest request, Authorizer authorizer, WatchSet? watches, out bool hasHidden)
    {
        ReadOnlySpan<byte> prefix = request.Prefix.Span;
        ReadOnlySpan<byte> separator = request.Separator.Span;
        bool readsAll = authorizer.ReadsKeysBelow(prefix);
        hasHidden = false;
        ulong latest = 0;
        var names = new KeyNames();
        foreach (KvRow entry in state.KvWalk(prefix, watches))
        {
            latest = Math.Max(latest, entry.ModifyIndex);
            ReadOnlySpan<byte> key = entry.Key;
            if (!readsAll && !authorizer.MayReadKey(key))
            {
                hasHidden = true;
                continue;
            }

            int at = separator.IsEmpty ? -1 : key[prefix.Length..].IndexOf(separator);
            if (at >= 0) key = key[..(prefix.Length + at + separator.Length)];
            // Keys that truncate to the same folder are adjacent.
            if (at < 0 || !key.SequenceEqual(names.Last)) names.Add(key);
        }

        return new QueryResult<KeyNames>(state.KvListIndex(prefix, latest), names.Count == 0 ? KeyNames.None : names);
    }
}
