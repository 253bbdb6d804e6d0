using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Verifies that the reply to a read that names a cluster peer holds that peer's rows.</summary>
internal static class PeerLookups
{
    public const string IgnoredByServer =
        "a server ignored the peer name and replied with local data: all servers must support cluster peering";

    public static string FormatUnsupported(string method) => $"{method} cannot read the data of a cluster peer";

    /// <summary>For a method that Consul 1.10 lacks. Servers that have it either honor the peer name or reject it.</summary>
    public static bool IsNeverIgnored<TReply>(TReply reply, string peer) => true;

    public static bool IsFrom(Node? node, string peer) => node is null || Matches(node.PeerName, peer);

    public static bool IsFrom(CheckServiceNode? instance, string peer) => instance is null || Matches(instance.Service.PeerName, peer);

    public static bool AreFrom(IReadOnlyList<Node> nodes, string peer) => nodes.All(node => IsFrom(node, peer));

    public static bool AreFrom(IReadOnlyList<HealthCheck> checks, string peer) => checks.All(check => Matches(check.PeerName, peer));

    public static bool AreFrom(IReadOnlyList<CheckServiceNode> instances, string peer) => instances.All(each => IsFrom(each, peer));

    public static bool AreFrom(IReadOnlyList<ServiceInstance> instances, string peer) =>
        instances.All(each => Matches(each.Service.PeerName, peer));

    private static bool Matches(string name, string peer) => name.Equals(peer, StringComparison.OrdinalIgnoreCase);
}
