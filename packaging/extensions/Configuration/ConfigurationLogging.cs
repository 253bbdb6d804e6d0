using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>Connects the configuration providers, which exist before any service, to the host's logging.</summary>
internal sealed class ConfigurationLogging(IConfiguration configuration, ILoggerFactory loggers) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var provider in AgentVariables.ListProviders(configuration).OfType<ConsulKvConfigurationProvider>())
            provider.UseHostLogging(loggers);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
