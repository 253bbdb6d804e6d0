using System.Net;
using Microsoft.Extensions.ServiceDiscovery;

namespace Consul.Fast.Extensions;

/// <summary>Adds the current instances of one service to a resolution.</summary>
/// <param name="schemes">The schemes of the address that the application allows, in order of preference. Empty if it has none.</param>
internal sealed class ConsulEndpointProvider(
    ServiceWatchCache watches, ServiceEndpointQuery query, IReadOnlyList<string> schemes, Uri address)
    : IServiceEndpointProvider, IHostNameFeature
{
    private ServiceWatch? _watch;

    /// <summary>The <c>Host</c> header of requests, and so the name in an instance's certificate.</summary>
    public string HostName => query.ServiceName;

    public async ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
    {
        // An earlier provider, such as the configuration, takes precedence. The fallback to DNS does not.
        if (!endpoints.Endpoints.All(IsPassThrough)) return;

        if ((_watch ??= watches.Acquire(query.ServiceName)) is not { } watch) return;
        ServiceWatch.Result result = await watch.GetResultAsync(cancellationToken).ConfigureAwait(false);
        endpoints.AddChangeToken(result);

        // An error would stop YARP from starting and from following changes, so a service without instances leaves the fallback in place.
        ServiceEndpoint[] selected = Select(result.Instances);
        if (selected.Length > 0) endpoints.Endpoints.Clear();
        else if (result.Instances.Count > 0) watches.Logger.NoMatchingEndpoint($"{address.Scheme}://{address.Host}");
        foreach (ServiceEndpoint endpoint in selected) endpoints.Endpoints.Add(endpoint);
    }

    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _watch, null) is not null) watches.Release(query.ServiceName);
        return ValueTask.CompletedTask;
    }

    public override string ToString() => "Consul";

    /// <summary>
    /// Uses the first scheme that any instance has. An instance whose scheme is unknown may have only a later one, so it is used only with
    /// the last scheme, or if no instance has any.
    /// </summary>
    private ServiceEndpoint[] Select(IReadOnlySet<InstanceEndpoints> instances)
    {
        string? name = query.EndpointName;
        IReadOnlyList<string> candidates = query.IncludedSchemes.Count > 0 ? schemes : [Uri.UriSchemeHttp, Uri.UriSchemeHttps];
        string? scheme = candidates.FirstOrDefault(each => instances.Any(instance => instance.FindPort(each, name) is not null));
        bool includesUnknown = scheme is null || scheme == candidates[^1] || query.IncludedSchemes.Count == 0;
        return
        [
            .. instances
                .Select(instance => (Instance: instance, Port: (scheme is null ? null : instance.FindPort(scheme, name))
                    ?? (includesUnknown ? instance.FindPortWithoutScheme(name) : null)))
                .Where(static each => each.Port is not null).DistinctBy(static each => (each.Instance.Host, each.Port))
                .Select(each => CreateEndpoint(each.Instance, scheme, each.Port!.Value)),
        ];
    }

    private ServiceEndpoint CreateEndpoint(InstanceEndpoints instance, string? scheme, int port)
    {
        bool isLocalhost = instance.UsesLocalhost && scheme == Uri.UriSchemeHttps;
        string host = isLocalhost ? InstanceEndpoints.Localhost : instance.Host;
        var endpoint = ServiceEndpoint.Create(
            scheme is not null && query.IncludedSchemes.Count > 1 ? new UriEndPoint(new UriBuilder(scheme, host, port).Uri)
            : IPAddress.TryParse(host, out IPAddress? ip) ? new IPEndPoint(ip, port) : new DnsEndPoint(host, port));
        endpoint.Features.Set<IServiceEndpointProvider>(this);
        if (!isLocalhost) endpoint.Features.Set<IHostNameFeature>(this);
        return endpoint;
    }

    private bool IsPassThrough(ServiceEndpoint endpoint) =>
        endpoint.EndPoint is DnsEndPoint dns && dns.Host == address.Host && (dns.Port == 0 || dns.Port == address.Port);
}
