using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Client;

/// <summary>Tracks, from the servers' tags, whether the local datacenter applies a write with an ID at most once. Thread safe.</summary>
internal sealed class WriteIdSupport(OutdatedServers outdated, string datacenter, TimeProvider time)
{
    /// <summary>The IDs for which a leader had no more memory have expired after this time.</summary>
    private static readonly TimeSpan DeclineDuration = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();

    /// <summary>The live servers whose cluster has the required state level, with the primary datacenter that each names.</summary>
    private readonly Dictionary<string, string> _announcers = new(StringComparer.Ordinal);
    private volatile bool _isAnnounced;

    /// <summary>The timestamp until which writes get no ID, or zero.</summary>
    private long _declinedUntil;

    /// <summary>How the servers redirect writes; null unless they agree on the primary datacenter.</summary>
    private volatile PrimaryRouting? _routing;

    /// <summary>Whether no live server would drop the ID from a write that it forwards.</summary>
    public bool IsForwarded => outdated.AllAccept(WriteId.Level, datacenter);

    private bool IsDeclined => Volatile.Read(ref _declinedUntil) is not 0 and long until && time.GetTimestamp() < until;

    /// <summary>Returns whether this agent adds an ID to a write.</summary>
    public bool NeedsId(IIdentifiedWrite write) => write.WriteId is null && !IsDeclined && Covers(write);

    /// <summary>Records whether the leader that applied a write accepts further IDs.</summary>
    public void OnWritten(IIdentifiedWrite write, WriteNotices notices)
    {
        if (!IsLocal(write.Datacenter)) return;
        long until = notices.DeclinesIds ? time.GetTimestamp() + (long)(DeclineDuration.TotalSeconds * time.TimestampFrequency) : 0;
        Volatile.Write(ref _declinedUntil, until);
    }

    /// <summary>Returns whether the servers are known to honor an ID on a write.</summary>
    public bool Covers(IIdentifiedWrite write) => _isAnnounced && IsLocal(write.Datacenter) && IsForwarded;

    /// <summary>Returns whether a server may send a write to the primary datacenter, which removes the ID that an agent added.</summary>
    public bool MayBeRedirected<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request) =>
        method.Redirect is { } redirect
        && !(_routing is { } routing && redirect(request, routing) is { Error: null } sent && IsLocal(method.GetDatacenter(sent.Value)));

    /// <summary>Handles a LAN member event. Does not block.</summary>
    public void OnMemberEvent(MemberEvent memberEvent)
    {
        bool announces = memberEvent.IsPresent && ServerTags.TryRead(memberEvent.Member, out ServerTags server)
            && server.Datacenter == datacenter && server.ClusterLevel >= WriteId.Level;
        lock (_gate)
        {
            if (announces) _announcers[memberEvent.Member.Name] = memberEvent.Member.Tag(ServerTags.PrimaryTag);
            else if (!_announcers.Remove(memberEvent.Member.Name)) return;
            _isAnnounced = _announcers.Count > 0;
            _routing = _announcers.Values.Where(static name => name.Length > 0).Distinct().ToArray() is [var primary]
                ? new PrimaryRouting(isEnabled: true, datacenter, primary, replicatesTokens: static () => true) { HasMesh = true } : null;
        }
    }

    private bool IsLocal(string target) => target.Length == 0 || target == datacenter;
}
