using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>The dependencies that the <c>agent</c> command passes to the agent.</summary>
/// <param name="Config">The configuration, with the node ID filled in.</param>
/// <param name="ReadConfig">
/// Rereads all sources and returns <paramref name="Config"/> with the new values of the reloadable keys. Throws
/// <see cref="ConfigException"/> with a user-facing message.
/// </param>
internal sealed record AgentProcessContext(
    AgentConfig Config, AgentLogging Logging, MetricsRegistry Metrics, Func<AgentConfig> ReadConfig, TimeProvider Time)
{
    /// <summary>The network to other agents.</summary>
    public INetwork Network { get; init; } = SystemNetwork.Instance;

    /// <summary>Decorates a server's Raft log on disk, so that tests can slow it down.</summary>
    public Func<ILogStore, ILogStore>? WrapLog { get; init; }

    /// <summary>Like <see cref="ReadConfig"/>, but returns the new values of all keys except the node ID.</summary>
    public Func<AgentConfig> ReadRestartConfig { get; init; } = ReadConfig;

    /// <summary>Files and directories that the configuration is read from.</summary>
    public IReadOnlyList<string> ConfigFiles { get; init; } = [];

    /// <summary>Holds the settings that an agent with <c>auto_config</c> or a join token has received; null for other agents.</summary>
    public IServerSettings? Enrollment { get; init; }

    /// <summary>The exit code when a signal stops the agent without a leave. See <see cref="SystemdService"/>.</summary>
    public int StopExitCode { get; init; } = Cli.ExitCode.Error;

    public RuntimeDirectory Runtime { get; init; } = RuntimeDirectory.None;

    /// <summary>Whether the agent starts with <see cref="DemoData"/>.</summary>
    public bool Demo { get; init; }

    /// <summary>Applies the log level and metric filters of a new configuration. An unknown level is logged and ignored.</summary>
    public void ReloadTelemetry(AgentConfig config)
    {
        if (LogLevels.TryParse(config.Logging.Level, out LogLevel level)) Logging.Level = level;
        else Logging.CreateLogger("agent").InvalidLogLevelIgnored(config.Logging.Level);
        Metrics.Reload(config.Telemetry);
    }
}

/// <summary>Creates an agent from its configuration, without starting it.</summary>
internal delegate IAgentProcess AgentProcessFactory(AgentProcessContext context);
