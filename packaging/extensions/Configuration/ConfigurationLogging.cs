using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>Connects the configuration providers, which exist before any service, to the host's logging.</summary>
internal sealed class ConfigurationLogging(IConfiguration configuration, ILoggerFactory loggers) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        Connect(configuration);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void Connect(IConfiguration current)
    {
        foreach (IConfigurationProvider provider in (current as IConfigurationRoot)?.Providers ?? [])
        {
            if (provider is ConsulKvConfigurationProvider consul) consul.UseHostLogging(loggers);
            else if (provider is ChainedConfigurationProvider chained) Connect(chained.Configuration);
        }
    }
}
