using System.Collections.Concurrent;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Tracks the live servers that cannot receive content of every state level. Such a server drops the fields that it does not know from
/// the RPCs that it handles or forwards, so agents do not send it any. Thread safe; reads are lock-free.
/// </summary>
internal sealed class OutdatedServers
{
    /// <summary>
    /// The highest level of any content that an older server might drop from an RPC. Level 3 adds methods of its own, and peer names, which
    /// servers of level 2 reject.
    /// </summary>
    public const int HighestSentLevel = WriteId.Level;

    /// <summary>Has another name than <see cref="WriteId.Feature"/>, so that agents do not send the write again without its key.</summary>
    private static readonly StateFeature s_recordedKey = WriteId.Feature with { Name = "writes with an idempotency key" };

    private readonly ConcurrentDictionary<string, bool> _datacentersWithKeys = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private volatile ServerTags[] _servers = [];

    /// <summary>Formats the error for a feature that some servers do not support.</summary>
    /// <param name="servers">Each server's name and version.</param>
    public static string FormatError(StateFeature feature, IEnumerable<string> servers)
    {
        string[] names = [.. servers.Order(StringComparer.Ordinal)];
        string list = names.Length == 1 ? names[0] : $"{string.Join(", ", names[..^1])} and {names[^1]}";
        return $"{feature.Name}{RpcErrors.NeedNewerServers}{list} must be upgraded first";
    }

    /// <summary>Handles a member event of either pool. Does not block.</summary>
    public void OnMemberEvent(MemberEvent memberEvent)
    {
        bool isServer = ServerTags.TryRead(memberEvent.Member, out ServerTags server);
        bool isOutdated = isServer && memberEvent.IsPresent && server.Level < HighestSentLevel;
        if (isServer && server.ClusterLevel >= WriteId.Level) _datacentersWithKeys[server.Datacenter] = true;
        lock (_gate)
        {
            IEnumerable<ServerTags> others = _servers.Where(other => other.Name != memberEvent.Member.Name);
            _servers = isOutdated ? [.. others, server] : [.. others];
        }
    }

    /// <summary>Returns whether all live servers of the datacenter keep content of the level.</summary>
    public bool AllAccept(int level, string datacenter)
    {
        foreach (ServerTags server in _servers)
        {
            if (server.Datacenter == datacenter && server.Level < level) return false;
        }

        return true;
    }

    /// <summary>Returns an error if a server of the datacenter would drop a field of the request that does not merely describe.</summary>
    /// <param name="safeLevel">A level that the receiving server is known to support.</param>
    public string? Check<TRequest>(TRequest request, RpcEncoder<TRequest> encode, string datacenter, int safeLevel = 0) =>
        AllAccept(HighestSentLevel, datacenter) ? null : CheckContent(request, encode, datacenter, safeLevel);

    private string? CheckContent<TRequest>(TRequest request, RpcEncoder<TRequest> encode, string datacenter, int safeLevel)
    {
        var encoded = new LevelBuffer();
        encode(new(encoded), request);
        StateFeature feature = encoded.Required;
        if (feature.Level <= safeLevel) return null;
        // An earlier attempt may have been recorded under the key.
        if (feature == WriteId.Feature && _datacentersWithKeys.ContainsKey(datacenter)) feature = s_recordedKey;
        string[] unable =
        [
            .. _servers.Where(server => server.Datacenter == datacenter && !server.Accepts(feature))
                .Select(static server => server.NameAndVersion),
        ];
        return unable.Length == 0 ? null : FormatError(feature, unable);
    }
}
