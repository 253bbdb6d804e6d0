using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>Identifies a view. All other request parameters are applied as filters on the view's state.</summary>
/// <param name="Service">Lowercased, because service names are case-insensitive.</param>
/// <param name="Token">The ACL token. The servers send only what it is allowed to read.</param>
/// <param name="Peer">The cluster peer that the service is imported from; empty for a local service.</param>
internal readonly record struct ViewKey(SubscriptionTopic Topic, string Datacenter, string Service, string Token, string Peer)
{
    /// <param name="ownDatacenter">The default for requests that specify no datacenter.</param>
    public static ViewKey Create(ServiceSpecificRequest request, string ownDatacenter) => new(
        request.Connect ? SubscriptionTopic.ServiceHealthConnect : SubscriptionTopic.ServiceHealth,
        request.Datacenter.Length == 0 ? ownDatacenter : request.Datacenter,
        request.ServiceName.ToLowerInvariant(),
        request.Token,
        request.PeerName);
}
