using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>The step of a start in which an agent obtains a part of its configuration from the servers.</summary>
internal interface IServerSettings
{
    /// <summary>The latest settings from the servers, as a configuration source.</summary>
    ConfigObject Source { get; }

    /// <summary>Returns the agent's effective configuration. Waits for a server only if the agent has no persisted settings.</summary>
    /// <exception cref="OperationCanceledException">The agent is shutting down.</exception>
    /// <exception cref="ConfigException">The persisted or received settings are unusable, and retrying would not help.</exception>
    Task<LoadedConfig> ConfigureAsync(CancellationToken cancellation);
}
