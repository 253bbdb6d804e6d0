using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Client;

/// <summary>Judges how far a server's state is behind the leader's.</summary>
internal static class ServerLag
{
    /// <summary>A client agent avoids a server whose state is older than this, if another server is current.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(3);

    /// <summary>Returns the age of the state that a reply came from. A former leader reports no age, so its age has no bound.</summary>
    public static TimeSpan Measure(in QueryMeta meta) =>
        meta is { KnownLeader: false, LastContactNs: 0 } ? TimeSpan.MaxValue : meta.LastContact;

    /// <summary>
    /// Returns whether the reply to a read shows that the server has lost contact with the leader. Only a stale read of the server's own
    /// datacenter describes that server, and some replies have no metadata.
    /// </summary>
    public static bool IsShownBy(RpcServerAddress server, QueryRequest read, in QueryMeta meta) =>
        read.AllowStale && (read.Datacenter.Length == 0 || read.Datacenter == server.Datacenter)
        && meta.Index > 0 && (!meta.KnownLeader || meta.LastContact > Max);
}
