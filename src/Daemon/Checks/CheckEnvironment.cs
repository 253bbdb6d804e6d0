using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Checks;

/// <summary>Dependencies shared by all of an agent's checks. Disposed after the last check has stopped.</summary>
internal sealed class CheckEnvironment : IDisposable
{
    /// <param name="variable">Returns an environment variable, or null if it is unset. Used for the proxy and Docker host settings.</param>
    /// <param name="addresses">Limits the addresses that checks dial; null for no limit.</param>
    public CheckEnvironment(
        TimerWheel wheel, ILogger logger, ICheckNotifier notifier, IAliasSource aliases, RpcServices services,
        Func<string, string?>? variable = null, AddressPolicy? addresses = null)
    {
        variable ??= Environment.GetEnvironmentVariable;
        Wheel = wheel;
        Logger = ResultLogger = logger;
        Addresses = addresses;
        Notifier = notifier;
        Services = services;
        FirstRuns = new FirstRuns(wheel.Time);
        Aliases = new LocalAliases(wheel, aliases, notifier);
        Proxies = new ProxySettings(variable);
        Web = new ProbeClient(Proxies, addresses);
        Docker = new DockerEngine(variable("DOCKER_HOST"), Web);
    }

    public TimerWheel Wheel { get; }

    public ILogger Logger { get; }

    /// <summary>Logs the result of each run.</summary>
    public ILogger ResultLogger { get; private init; }

    public AddressPolicy? Addresses { get; }

    /// <summary>Bounds the concurrent runs of network checks; null for no bound.</summary>
    public RunSlots? Slots { get; private init; }

    /// <summary>Whether the output of an HTTP check includes the response's body.</summary>
    public bool ReportsBodies { get; private init; } = true;

    public ICheckNotifier Notifier { get; }

    public RpcServices Services { get; }

    public FirstRuns FirstRuns { get; }

    public LocalAliases Aliases { get; }

    public ProxySettings Proxies { get; }

    public ProbeClient Web { get; }

    public DockerEngine Docker { get; }

    public ScriptLauncher Scripts { get; init; } = new();

    public CheckTls Tls { get; init; } = new(TlsSource.None);

    /// <summary>Maximum check output in bytes, unless the check sets a lower limit.</summary>
    public int OutputMaxSize { get; init; } = KeyDefaults.Int("check_output_max_size");

    /// <summary>Shortest time between two runs; shorter intervals are raised to it.</summary>
    public TimeSpan MinInterval { get; init; } = DefaultMinInterval;

    public static TimeSpan DefaultMinInterval => TimeSpan.FromSeconds(1);

    /// <summary>
    /// Creates the environment for definitions that the host's operator has not written. Their checks use no proxy and no client
    /// certificate, and report no response body. Only the notifier logs results, because there may be thousands.
    /// </summary>
    public static CheckEnvironment CreateRestricted(
        TimerWheel wheel, ILogger logger, ICheckNotifier notifier, RpcServices services, AddressPolicy addresses, RunSlots slots) =>
        new(wheel, logger, notifier, new NoAliases(), services, variable: static _ => null, addresses)
        {
            ResultLogger = NullLogger.Instance,
            Slots = slots,
            ReportsBodies = false,
        };

    public void Dispose() => Scripts.Dispose();

    private sealed class NoAliases : IAliasSource
    {
        public IReadOnlyList<HealthCheck> Checks() => [];

        public bool ServiceExists(string serviceId) => false;

        public IDisposable OnHealthChanged(Action changed) => throw new InvalidOperationException("alias checks need a local agent");
    }
}
