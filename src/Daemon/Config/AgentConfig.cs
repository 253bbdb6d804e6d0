using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config;

/// <summary>
/// The agent's runtime configuration, with all sources merged, defaults applied, derived values computed and everything validated.
/// Immutable; a reload builds a new instance. The sections take their initial values from the key table, so tests can use
/// <c>new AgentConfig()</c> and set a few properties.
/// </summary>
internal sealed record AgentConfig
{
    /// <summary>Selects the behaviors in which Consul versions conflict. A reload does not change it.</summary>
    public ApiVersion ApiVersion { get; init; } = ApiVersion.V110;

    public NodeConfig Node { get; init; } = new();

    public ServerConfig Server { get; init; } = new();

    /// <summary>Raft timing and size settings.</summary>
    public RaftConfig Raft { get; init; } = new();

    public AutopilotConfig Autopilot { get; init; } = new();

    public SnapshotScheduleConfig SnapshotSchedule { get; init; } = new();

    public IReadOnlyList<KvReplicationRule> KvReplication { get; init; } = [];

    public AddressConfig Addresses { get; init; } = new();

    public PortConfig Ports { get; init; } = new();

    public HttpConfig Http { get; init; } = new();

    public DnsConfig Dns { get; init; } = new();

    public IReadOnlyList<DatacenterGroupConfig> DatacenterGroups { get; init; } = [];

    public LimitConfig Limits { get; init; } = new();

    public CheckConfig Checks { get; init; } = new();

    public ExternalCheckConfig ExternalChecks { get; init; } = new();

    public GossipConfig Gossip { get; init; } = new();

    public JoinConfig Join { get; init; } = new();

    public TlsConfig Tls { get; init; } = new();

    public AclConfig Acl { get; init; } = new();

    public ConnectConfig Connect { get; init; } = new();

    public AutoEncryptConfig AutoEncrypt { get; init; } = new();

    /// <summary>Null if automatic certificate renewal is disabled.</summary>
    public AutoRenewConfig? AutoRenew { get; init; }

    public AutoConfigSettings AutoConfig { get; init; } = new();

    public TelemetryConfig Telemetry { get; init; } = new();

    public LoggingConfig Logging { get; init; } = new();

    /// <summary>Null if the audit log is disabled.</summary>
    public AuditConfig? Audit { get; init; }

    public UiConfig Ui { get; init; } = new();

    /// <summary>Settings that are configured but have no effect.</summary>
    public IReadOnlyList<string> WithoutEffect { get; init; } = [];

    /// <summary>The variables and files that are ignored, such as <c>file /etc/consul.d/acl.conf</c>.</summary>
    public IReadOnlyList<string> IgnoredSources { get; init; } = [];

    /// <summary>Why an agent must not start with these sources, or null. A running agent can still reload them.</summary>
    public string? StartError { get; init; }

    /// <summary>Settings that changed in a reload but need a restart to take effect.</summary>
    public IReadOnlyList<string> WaitForRestart { get; init; } = [];

    /// <summary>Service definitions from files, in load order. For duplicate IDs, the last definition wins.</summary>
    public IReadOnlyList<ServiceDefinition> ServiceDefinitions { get; init; } = [];

    /// <summary>Check definitions from files that are not nested in a service.</summary>
    public IReadOnlyList<CheckType> CheckDefinitions { get; init; } = [];

    /// <summary>Normalized config entries that bootstrap a new cluster.</summary>
    public IReadOnlyList<IConfigEntry> BootstrapEntries { get; init; } = [];

    /// <summary>Raw watch definitions; the watch subsystem validates their fields.</summary>
    public IReadOnlyList<FreeMap> Watches { get; init; } = [];

    public bool GetsCertificateFromServers => AutoEncrypt.Tls || AutoConfig.Enabled;

    /// <summary>Whether HTTPS is configured on a TCP address; Unix sockets never use TLS.</summary>
    public bool HasHttpsPort => Addresses.Https.Any(static address => address.EndPoint is not null);

    /// <summary>Whether HTTPS has a certificate: from files, or from the servers if no file is configured.</summary>
    public bool HasHttpsCertificate => Tls.ForHttps() is { CertFile.Length: > 0 } tls ? tls.KeyFile.Length > 0 : GetsCertificateFromServers;

    /// <summary>Whether cluster peers can dial this agent, which then presents a certificate from the mesh CA.</summary>
    /// <remarks>The default port yields to the listeners that open later, and without which the agent would not start.</remarks>
    public bool AcceptsPeers => Server.Enabled && Connect is { Enabled: true, PeeringEnabled: true } && Ports.GrpcTls > 0
        && !(Ports.GrpcTlsIsDefault && new[] { Ports.Http, Ports.Https, Ports.Dns, Ports.SerfLan, Ports.SerfWan }.Contains(Ports.GrpcTls));

    /// <summary>Whether <c>ports.grpc</c> uses the TLS settings of HTTPS, as it did before Consul had <c>ports.grpc_tls</c>.</summary>
    public bool EncryptsGrpcPort =>
        ApiVersion.HasOneGrpcPort && Ports is { Grpc: > 0, GrpcTlsIsDefault: true, Https: > 0 } && HasHttpsCertificate;
}
