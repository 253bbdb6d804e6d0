using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Consul.Fast.Extensions;

/// <summary>Adds the services that use the agent.</summary>
public static class ConsulServiceCollectionExtensions
{
    /// <summary>
    /// Adds the connection to the agent, <see cref="ConsulKvClient"/>, and logging for <see cref="ConsulKvConfigurationSource"/>. The other
    /// methods of this class call it too.
    /// </summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="configure">Overrides the <c>CONSUL_*</c> environment variables and the <c>Consul</c> section.</param>
    public static IServiceCollection AddConsulAgent(this IServiceCollection services, Action<ConsulAgentOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions().AddLogging();
        if (configure is not null) services.Configure(configure);
        services.TryAddSingleton(static provider =>
        {
            var options = provider.GetRequiredService<IOptionsMonitor<ConsulAgentOptions>>();
            return new AgentClient(
                () => options.CurrentValue, provider.GetService<TimeProvider>() ?? TimeProvider.System,
                provider.GetService<IConfiguration>(),
                provider.GetRequiredService<ILoggerFactory>().CreateLogger("Consul.Fast.Extensions.Agent"));
        });
        services.TryAddSingleton(static provider =>
            new ConsulKvClient(provider.GetRequiredService<AgentClient>(), provider.GetRequiredService<ILogger<ConsulKvClient>>()));
        return services.AddHostedService<ConfigurationLogging>();
    }

    /// <summary>
    /// Adds service discovery, and resolves addresses such as <c>http://web</c> to the healthy instances of a service. Endpoints in the
    /// configuration take precedence. Addresses with a port, IP addresses, <c>localhost</c> and names without a healthy instance are used
    /// as they are.
    /// </summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="configure">Selects the instances.</param>
    public static IServiceCollection AddConsulServiceDiscovery(
        this IServiceCollection services, Action<ConsulDiscoveryOptions>? configure = null)
    {
        services.AddConsulAgent().AddServiceDiscovery();
        OptionsBuilder<ConsulDiscoveryOptions> options = services.AddOptions<ConsulDiscoveryOptions>()
            .Validate(static options => options.MaxServices > 0, "MaxServices must be positive.")
            .Validate(static options => options.MaxStreams >= 0, "MaxStreams must not be negative.");
        if (configure is not null) options.Configure(configure);
        services.TryAddSingleton<ServiceWatchCache>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IServiceEndpointProviderFactory, ConsulEndpointProviderFactory>());
        return services;
    }

    /// <summary>
    /// Registers the application with the agent from the host's start until its shutdown, with a TTL check that follows the
    /// application's health checks. Call it once for each service that the application provides.
    /// </summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="serviceName">The service's name, which is also the name of its <see cref="ConsulRegistrationOptions"/>.</param>
    /// <param name="configure">Changes the instance and its check.</param>
    public static IServiceCollection AddConsulRegistration(
        this IServiceCollection services, string serviceName, Action<ConsulRegistrationOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(serviceName);
        services.AddConsulAgent().AddHealthChecks();
        OptionsBuilder<ConsulRegistrationOptions> options = services.AddOptions<ConsulRegistrationOptions>(serviceName)
            .Validate(static options => options.Port is null or (> 0 and <= ushort.MaxValue), "Port must be from 1 to 65535.")
            .Validate(
                static options => options.CheckInterval > TimeSpan.Zero && options.CheckInterval < options.Ttl && options.Ttl.Days == 0,
                "CheckInterval must be positive and shorter than Ttl, which must be shorter than a day.");
        if (configure is not null) options.Configure(configure);
        return services.AddSingleton<IHostedService>(provider => new ServiceRegistrar(
            serviceName,
            provider.GetRequiredService<IOptionsMonitor<ConsulRegistrationOptions>>().Get(serviceName),
            provider.GetRequiredService<AgentClient>(),
            provider.GetRequiredService<HealthCheckService>(),
            () => Listener.FindAll(provider.GetService<IServer>(), provider.GetService<IConfiguration>()),
            provider.GetRequiredService<ILoggerFactory>().CreateLogger("Consul.Fast.Extensions.Registration")));
    }
}
