using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Resolves a proxy's central configuration. The reply names upstreams in the same format as the request.</summary>
internal static class ServiceConfigResolver
{
    private enum Format
    {
        Names,
        Ids,
        NamesWithPeers,

        /// <summary>For Consul.Fast agents, which send both forms: local services by ID, and the services of peers by name.</summary>
        IdsAndPeers,
    }

    public static QueryOutcome<ServiceConfigResponse> Resolve(ClusterState state, ServiceConfigRequest request, WatchSet? watches)
    {
        bool hasNames = request.UpstreamServiceNames != UpstreamNames.None;
        Format format = request.UpstreamIds is { Count: > 0 } ? hasNames ? Format.IdsAndPeers : Format.Ids
            : hasNames ? Format.NamesWithPeers
            : request.Upstreams is { Count: > 0 } ? Format.Names : Format.Ids;
        var found = state.ResolvedServiceConfig(CreateQuery(request, format), watches);
        return found.Value.Settings is { } settings
            ? new QueryOutcome<ServiceConfigResponse>(found.Index, CreateResponse(settings, format), NotFound: !found.Value.HasEntries)
            : QueryOutcome<ServiceConfigResponse>.Fail(found.Value.Error!);
    }

    private static ServiceSettingsQuery CreateQuery(ServiceConfigRequest request, Format format)
    {
        IReadOnlyList<PeeredServiceName> named = request.UpstreamServiceNames.Items;
        IEnumerable<string> local = format switch
        {
            Format.Names => request.Upstreams!,
            Format.Ids or Format.IdsAndPeers => (request.UpstreamIds ?? []).Select(static upstream => upstream.Id),
            _ => from upstream in named where upstream.Peer.Length == 0 select upstream.ServiceName.Name,
        };
        return new ServiceSettingsQuery(request.Name, request.Mode, request.MeshGateway.Mode, [.. local])
        {
            PeerUpstreams = [.. from upstream in named where upstream.Peer.Length > 0 select (upstream.Peer, upstream.ServiceName.Name)],
            // Consul 1.14 needs the mode, and its requests look like those of 1.10, for which the inherited mode changes no route.
            // A Consul.Fast agent without local upstreams sends names too, but with an empty list of IDs.
            InheritsMeshGateway = format == Format.Ids || (format == Format.NamesWithPeers && request.UpstreamIds is null),
            MayBeGateway = format == Format.Ids && request is { UpstreamIds: null or [], Mode: "" },
        };
    }

    private static ServiceConfigResponse CreateResponse(ServiceSettings settings, Format format) => new()
    {
        ProxyConfig = settings.ProxyConfig,
        UpstreamConfigs = CreateNamedConfigs(settings, format),
        UpstreamIdConfigs = format is Format.Ids or Format.IdsAndPeers && settings.Upstreams.Count > 0
            ? [.. settings.Upstreams.Select(static pair => new OpaqueUpstreamConfig(new ServiceReference(pair.Key), pair.Value))]
            : null,
        MeshGateway = settings.MeshGateway,
        Expose = settings.Expose,
        TransparentProxy = settings.TransparentProxy,
        Mode = settings.Mode,
        MutualTlsMode = settings.MutualTlsMode,
        Destination = settings.Destination,
        AccessLogs = settings.AccessLogs,
        EnvoyExtensions = settings.EnvoyExtensions,
        Meta = format == Format.NamesWithPeers ? settings.Meta : null,
    };

    private static NamedUpstreamConfigs? CreateNamedConfigs(ServiceSettings settings, Format format) => format switch
    {
        Format.Names when settings.Upstreams.Count > 0 => new NamedUpstreamConfigs(
            SortedMap<FreeMap?>.Create(settings.Upstreams.Select(static pair => KeyValuePair.Create(pair.Key, (FreeMap?)pair.Value))),
            List: null),
        Format.NamesWithPeers => new NamedUpstreamConfigs(
            Map: null,
            [
                .. settings.Upstreams.Select(static pair => CreateConfig(pair.Key, peer: "", pair.Value)),
                .. CreatePeerConfigs(settings),
            ]),
        Format.IdsAndPeers when settings.PeerUpstreams.Count > 0 => new NamedUpstreamConfigs(Map: null, [.. CreatePeerConfigs(settings)]),
        _ => null,
    };

    private static IEnumerable<NamedUpstreamConfig> CreatePeerConfigs(ServiceSettings settings) =>
        settings.PeerUpstreams.Select(static upstream => CreateConfig(upstream.Name, upstream.Peer, upstream.Config));

    private static NamedUpstreamConfig CreateConfig(string name, string peer, FreeMap config) =>
        new(new PeeredServiceName(new ServiceName(name), peer), config);
}
