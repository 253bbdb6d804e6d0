using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Streaming.Wire;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>What a view is about. Everything else that requests ask for is picked out of the view.</summary>
/// <param name="Service">In lower case: names differ in more than that.</param>
/// <param name="Token">The servers tell only what it allows to see.</param>
internal readonly record struct ViewKey(SubscriptionTopic Topic, string Datacenter, string Service, string Token)
{
    /// <param name="ownDatacenter">Meant by requests that name none.</param>
    public static ViewKey Of(ServiceSpecificRequest request, string ownDatacenter) => new(
        request.Connect ? SubscriptionTopic.ServiceHealthConnect : SubscriptionTopic.ServiceHealth,
        request.Datacenter.Length == 0 ? ownDatacenter : request.Datacenter,
        request.ServiceName.ToLowerInvariant(),
        request.Token);
}
