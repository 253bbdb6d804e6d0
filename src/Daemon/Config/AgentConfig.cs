using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config;

/// <summary>
/// What the agent runs with: all sources merged, defaults filled in, derived values computed, everything validated.
/// Immutable; a reload builds a new one. The defaults of the parts are Consul's, so <c>new AgentConfig()</c> with a few
/// properties set serves tests.
/// </summary>
internal sealed record AgentConfig
{
    public NodeConfig Node { get; init; } = new();

    public ServerConfig Server { get; init; } = new();

    /// <summary>Timing and size of the Raft part.</summary>
    public RaftConfig Raft { get; init; } = new();

    public AutopilotConfig Autopilot { get; init; } = new();

    public SnapshotScheduleConfig SnapshotSchedule { get; init; } = new();

    public AddressConfig Addresses { get; init; } = new();

    public PortConfig Ports { get; init; } = new();

    public HttpConfig Http { get; init; } = new();

    public DnsConfig Dns { get; init; } = new();

    public LimitConfig Limits { get; init; } = new();

    public CheckConfig Checks { get; init; } = new();

    public GossipConfig Gossip { get; init; } = new();

    public JoinConfig Join { get; init; } = new();

    public TlsConfig Tls { get; init; } = new();

    public AclConfig Acl { get; init; } = new();

    public ConnectConfig Connect { get; init; } = new();

    public AutoEncryptConfig AutoEncrypt { get; init; } = new();

    public AutoConfigSettings AutoConfig { get; init; } = new();

    public TelemetryConfig Telemetry { get; init; } = new();

    public LoggingConfig Logging { get; init; } = new();

    public UiConfig Ui { get; init; } = new();

    /// <summary>Settings that are written somewhere and do nothing here.</summary>
    public IReadOnlyList<string> WithoutEffect { get; init; } = [];

    /// <summary>Settings that a reload has read and only a restart applies.</summary>
    public IReadOnlyList<string> WaitForRestart { get; init; } = [];

    /// <summary>Services from files, in the order they are loaded; of equal ids the later one wins.</summary>
    public IReadOnlyList<ServiceDefinition> ServiceDefinitions { get; init; } = [];

    /// <summary>Checks from files that stand outside a service.</summary>
    public IReadOnlyList<CheckType> CheckDefinitions { get; init; } = [];

    /// <summary>Configuration entries that a new cluster begins with, in their normal form.</summary>
    public IReadOnlyList<IConfigEntry> BootstrapEntries { get; init; } = [];

    /// <summary>Watches as written; the watch part checks their fields.</summary>
    public IReadOnlyList<FreeMap> Watches { get; init; } = [];

    public bool GetsCertificateFromServers => AutoEncrypt.Tls || AutoConfig.Enabled;

    /// <summary>HTTPS is configured on a TCP address; Unix sockets never use TLS.</summary>
    public bool HasHttpsPort => Addresses.Https.Any(static address => address.EndPoint is not null);

    /// <summary>HTTPS has a certificate: from its files, or from the servers when no file is named.</summary>
    public bool HasHttpsCertificate => Tls.ForHttps() is { CertFile.Length: > 0 } tls ? tls.KeyFile.Length > 0 : GetsCertificateFromServers;
}
