using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Consul.Fast.Extensions;

/// <summary>Decides which addresses name a service: <c>http://web</c>, and <c>http://_grpc.web</c> for a listener or a tag.</summary>
internal sealed class ConsulEndpointProviderFactory(
    ServiceWatchCache watches, IOptions<ConsulDiscoveryOptions> options, IOptions<ServiceDiscoveryOptions> discovery)
    : IServiceEndpointProviderFactory
{
    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        provider = null;
        string text = query.ToString()!;
        if (!text.Contains("://", StringComparison.Ordinal)) text = $"http://{text}";
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? address)) return false;
        bool isHost = address.HostNameType is UriHostNameType.IPv4 or UriHostNameType.IPv6
            || (query.ServiceName.Contains('.') && !options.Value.ResolveDottedNames);
        if (isHost || address.IsLoopback || !address.IsDefaultPort) return false;
        provider = new ConsulEndpointProvider(watches, query, discovery.Value.ApplyAllowedSchemes(query.IncludedSchemes), address);
        return true;
    }
}
