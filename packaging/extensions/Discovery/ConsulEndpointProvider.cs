using System.Net;
using Microsoft.Extensions.ServiceDiscovery;

namespace Consul.Fast.Extensions;

/// <summary>Adds the current instances of one service to a resolution.</summary>
internal sealed class ConsulEndpointProvider(ServiceWatchCache watches, ServiceQuery query, Uri address)
    : IServiceEndpointProvider, IHostNameFeature
{
    private ServiceWatch? _watch;

    /// <summary>The <c>Host</c> header of requests, and so the name in an instance's certificate.</summary>
    public string HostName => query.Name;

    public async ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
    {
        // An earlier provider, such as the configuration, takes precedence. The fallback to DNS does not.
        if (!endpoints.Endpoints.All(IsPassThrough)) return;
        _watch ??= watches.Acquire(query);
        await _watch.WaitForResultAsync(cancellationToken).ConfigureAwait(false);
        ServiceWatch.Result result = _watch.Current;
        endpoints.AddChangeToken(result);
        // An error would stop YARP from starting and from following changes, so a service without instances leaves the fallback in place.
        if (result.EndPoints.Count > 0) endpoints.Endpoints.Clear();
        foreach (EndPoint endPoint in result.EndPoints)
        {
            var endpoint = ServiceEndpoint.Create(endPoint);
            endpoint.Features.Set<IServiceEndpointProvider>(this);
            endpoint.Features.Set<IHostNameFeature>(this);
            endpoints.Endpoints.Add(endpoint);
        }
    }

    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _watch, null) is not null) watches.Release(query);
        return ValueTask.CompletedTask;
    }

    public override string ToString() => "Consul";

    private bool IsPassThrough(ServiceEndpoint endpoint) =>
        endpoint.EndPoint is DnsEndPoint dns && dns.Host == address.Host && (dns.Port == 0 || dns.Port == address.Port);
}
