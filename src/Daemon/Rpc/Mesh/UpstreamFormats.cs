using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Lets an agent get its upstreams' central settings from servers of any version. Consul 1.10 knows upstreams only by ID, and Consul 1.15
/// and later only by name, so a request has both forms.
/// </summary>
internal static class UpstreamFormats
{
    /// <summary>Omits an empty list, which would make a Consul.Fast server reply in the newer format.</summary>
    public static UpstreamNames ToNames(IReadOnlyList<ServiceReference>? upstreams) => upstreams is { Count: > 0 }
        ? new([.. upstreams.Select(static upstream => PeeredServiceName.Local(upstream.Id))]) : UpstreamNames.None;

    /// <summary>Converts a reply in the newer format. The settings for a peer's services never apply to local ones.</summary>
    public static ServiceConfigResponse ToIds(ServiceConfigResponse reply) =>
        reply is not { UpstreamIdConfigs: null or [], UpstreamConfigs.List: { } named } ? reply : reply with
        {
            UpstreamConfigs = null,
            UpstreamIdConfigs =
            [
                .. from each in named
                   where each.Upstream.Peer.Length == 0
                   select new OpaqueUpstreamConfig(new ServiceReference(each.Upstream.ServiceName.Name), each.Config),
            ],
        };
}
