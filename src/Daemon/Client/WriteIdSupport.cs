using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Client;

/// <summary>Tracks, from the servers' tags, whether the local datacenter applies a write with an ID at most once. Thread safe.</summary>
internal sealed class WriteIdSupport(OutdatedServers outdated, string datacenter)
{
    private readonly Lock _gate = new();

    /// <summary>The live servers whose cluster has the required state level.</summary>
    private readonly HashSet<string> _announcers = new(StringComparer.Ordinal);
    private volatile bool _isAnnounced;

    /// <summary>Whether no live server would drop the ID from a write that it forwards.</summary>
    public bool IsForwarded => outdated.AllAccept(WriteId.Level, datacenter);

    /// <summary>Returns whether this agent adds an ID to a write.</summary>
    public bool NeedsId(IIdentifiedWrite write) => write.WriteId is null && Covers(write);

    /// <summary>Returns whether the servers are known to honor an ID on a write.</summary>
    public bool Covers(IIdentifiedWrite write) =>
        _isAnnounced && (write.Datacenter.Length == 0 || write.Datacenter == datacenter) && IsForwarded;

    /// <summary>Handles a LAN member event. Does not block.</summary>
    public void OnMemberEvent(MemberEvent memberEvent)
    {
        bool announces = memberEvent.IsPresent && ServerTags.TryRead(memberEvent.Member, out ServerTags server)
            && server.Datacenter == datacenter && server.ClusterLevel >= WriteId.Level;
        lock (_gate)
        {
            if (announces) _announcers.Add(memberEvent.Member.Name);
            else _announcers.Remove(memberEvent.Member.Name);
            _isAnnounced = _announcers.Count > 0;
        }
    }
}
