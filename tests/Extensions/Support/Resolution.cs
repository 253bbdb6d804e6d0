using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.ServiceDiscovery;

namespace Consul.Fast.Extensions.Tests;

/// <summary>An application with service discovery, and the endpoints that it resolves.</summary>
internal static class Resolution
{
    public static IServiceCollection CreateServices(TestAgent agent, Action<ConsulDiscoveryOptions>? configure = null) =>
        new ServiceCollection()
            .AddSingleton<IConfiguration>(new ConfigurationManager().AddInMemoryCollection([new("Services:configured:default:0", "127.0.0.9:9")]).Build())
            .AddConsulAgent(agent.Connect)
            .AddConsulServiceDiscovery(configure)
            .ConfigureHttpClientDefaults(static http => http.AddServiceDiscovery());

    public static async Task<string> ResolveAsync(IServiceProvider services, string address)
    {
        ServiceEndpointSource source = await services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync(address, default);
        return string.Join(' ', source.Endpoints.Select(static endpoint => endpoint.ToString()).Order(StringComparer.Ordinal));
    }
}
