namespace Consul.Fast.Daemon.Rpc;

/// <summary>The errors of reads that name a cluster peer.</summary>
internal static class PeerLookups
{
    public const string IgnoredByServer =
        "a server ignored the peer name and replied with local data: all servers must support cluster peering";

    public static string FormatUnsupported(string method) => $"{method} cannot read the data of a cluster peer";
}
