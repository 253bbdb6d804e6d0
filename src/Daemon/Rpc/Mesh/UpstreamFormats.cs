using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Lets an agent get its upstreams' central settings from servers of any version. Consul 1.10 knows upstreams only by ID, and Consul 1.15
/// and later only by name, so a request has both forms.
/// </summary>
internal static class UpstreamFormats
{
    /// <summary>Converts the local upstreams of a reply to the format that agents persist, which has no place for a peer.</summary>
    public static ServiceConfigResponse ToIds(ServiceConfigResponse reply) =>
        reply is not { UpstreamIdConfigs: null or [], UpstreamConfigs.List: { } named } ? reply : reply with
        {
            UpstreamConfigs = new NamedUpstreamConfigs(Map: null, [.. named.Where(static each => each.Upstream.Peer.Length > 0)]),
            UpstreamIdConfigs =
            [
                .. from each in named
                   where each.Upstream.Peer.Length == 0
                   select new OpaqueUpstreamConfig(new ServiceReference(each.Upstream.ServiceName.Name), each.Config),
            ],
        };

    /// <summary>Returns the settings of all upstreams, from a reply in either format or in both.</summary>
    public static IReadOnlyList<NamedUpstreamConfig> ReadAll(ServiceConfigResponse reply) =>
    [
        .. from each in reply.UpstreamIdConfigs ?? []
           select new NamedUpstreamConfig(PeeredServiceName.Local(each.Upstream.Id), each.Config),
        .. reply.UpstreamConfigs?.List ?? [],
    ];
}
