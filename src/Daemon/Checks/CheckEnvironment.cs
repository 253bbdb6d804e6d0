using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Checks;

/// <summary>Dependencies shared by all of an agent's checks. Disposed after the last check has stopped.</summary>
internal sealed class CheckEnvironment : IDisposable
{
    /// <param name="variable">Returns an environment variable, or null if it is unset. Used for the proxy and Docker host settings.</param>
    public CheckEnvironment(
        TimerWheel wheel, ILogger logger, ICheckNotifier notifier, IAliasSource aliases, RpcServices services,
        Func<string, string?>? variable = null)
    {
        variable ??= Environment.GetEnvironmentVariable;
        Wheel = wheel;
        Logger = logger;
        Notifier = notifier;
        Services = services;
        FirstRuns = new FirstRuns(wheel.Time);
        Aliases = new LocalAliases(wheel, aliases, notifier);
        Proxies = new ProxySettings(variable);
        Web = new ProbeClient(Proxies);
        Docker = new DockerEngine(variable("DOCKER_HOST"), Web);
    }

    public TimerWheel Wheel { get; }

    public ILogger Logger { get; }

    public ICheckNotifier Notifier { get; }

    public RpcServices Services { get; }

    public FirstRuns FirstRuns { get; }

    public LocalAliases Aliases { get; }

    public ProxySettings Proxies { get; }

    public ProbeClient Web { get; }

    public DockerEngine Docker { get; }

    public ScriptLauncher Scripts { get; init; } = new();

    public CheckTls Tls { get; init; } = new(TlsContext.None);

    /// <summary>Maximum check output in bytes, unless the check sets a lower limit.</summary>
    public int OutputMaxSize { get; init; } = KeyDefaults.Int("check_output_max_size");

    /// <summary>Shortest time between two runs; shorter intervals are raised to it.</summary>
    public TimeSpan MinInterval { get; init; } = DefaultMinInterval;

    public static TimeSpan DefaultMinInterval => TimeSpan.FromSeconds(1);

    public void Dispose() => Scripts.Dispose();
}
