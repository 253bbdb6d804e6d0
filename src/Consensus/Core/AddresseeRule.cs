namespace Consul.Fast.Consensus.Core;

/// <summary>Decides for which server IDs a server accepts requests. A caller may have dialed an address that has changed owners.</summary>
internal static class AddresseeRule
{
    /// <summary>
    /// Returns whether a server accepts a request. A server that its own configuration lists accepts none that is meant for another server,
    /// because the caller would count it twice. An unlisted server may have replaced the addressee after the loss of a disk, and the
    /// cluster may need its replies to elect the leader that will add it.
    /// </summary>
    /// <param name="configuration">The receiver's latest configuration.</param>
    /// <param name="addressee">The ID that the caller named; empty for Consul and earlier releases, which name none.</param>
    public static bool Accepts(string serverId, ClusterConfiguration configuration, string addressee) =>
        addressee.Length == 0 || addressee == serverId || !ConfigurationRules.Contains(configuration, serverId);
}
