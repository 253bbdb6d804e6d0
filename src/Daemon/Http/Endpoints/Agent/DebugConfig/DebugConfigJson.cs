using System.Net;
using System.Text.Json;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Writes <c>DebugConfig</c> for <c>agent/self</c>, using the key names that tools expect. Keys are sorted, durations and addresses are
/// strings, and secrets are hidden. Credentials in URLs are removed from every string.
/// </summary>
internal static class DebugConfigJson
{
    /// <summary>The placeholder for every secret, whether or not it is set.</summary>
    public const string Hidden = "hidden";

    /// <summary>An empty list.</summary>
    public static readonly string[] None = [];

    private static readonly KeyValuePair<string, Func<AgentConfig, object>>[] Settings =
    [
        new("ACLDefaultPolicy", static c => c.Acl.DefaultPolicy),
        new("ACLDownPolicy", static c => c.Acl.DownPolicy),
        new("ACLDatacenter", static c => c.Node.PrimaryDatacenter),
        new("ACLDisabledTTL", static _ => KeyDefaults.Duration("acl.disabled_ttl")),
        new("ACLEnableKeyListPolicy", static c => c.Acl.EnableKeyListPolicy),
        new("ACLMasterToken", static _ => Hidden),
        new("ACLPolicyTTL", static c => c.Acl.PolicyTtl),
        new("ACLRoleTTL", static c => c.Acl.RoleTtl),
        new("ACLTokenReplication", static c => c.Acl.EnableTokenReplication),
        new("ACLTokenTTL", static c => c.Acl.TokenTtl),
        new("ACLTokens", static c => Group(
            ("ACLAgentMasterToken", Hidden), ("ACLAgentToken", Hidden), ("ACLDefaultToken", Hidden), ("ACLReplicationToken", Hidden),
            ("DataDir", c.Node.DataDir), ("EnablePersistence", c.Acl.EnableTokenPersistence), ("EnterpriseConfig", Group()))),
        new("ACLsEnabled", static c => c.Acl.Enabled),
        new("AEInterval", static c => c.Checks.AntiEntropyInterval),
        new("AdvertiseAddrLAN", static c => c.Addresses.AdvertiseLan.ToString()),
        new("AdvertiseAddrWAN", static c => c.Addresses.AdvertiseWan.ToString()),
        new("AdvertiseReconnectTimeout", static c => c.Gossip.AdvertiseReconnectTimeout),
        new("AllowWriteHTTPFrom", static c => c.Http.AllowWriteFrom.Select(static n => n.ToString())),
        new("AutoConfig", static c => DebugConfigAbsent.AutoConfig(c.AutoConfig)),
        new("AutoEncryptAllowTLS", static c => c.AutoEncrypt.AllowTls),
        new("AutoEncryptDNSSAN", static c => c.AutoEncrypt.DnsSan),
        new("AutoEncryptIPSAN", static c => c.AutoEncrypt.IpSan.Select(static address => address.ToString())),
        new("AutoEncryptTLS", static c => c.AutoEncrypt.Tls),
        new("AutopilotCleanupDeadServers", static c => c.Autopilot.CleanupDeadServers),
        new("AutopilotDisableUpgradeMigration", static c => c.Autopilot.DisableUpgradeMigration),
        new("AutopilotLastContactThreshold", static c => c.Autopilot.LastContactThreshold),
        new("AutopilotMaxTrailingLogs", static c => (long)c.Autopilot.MaxTrailingLogs),
        new("AutopilotMinQuorum", static c => (long)c.Autopilot.MinQuorum),
        new("AutopilotRedundancyZoneTag", static c => c.Autopilot.RedundancyZoneTag),
        new("AutopilotServerStabilizationTime", static c => c.Autopilot.ServerStabilizationTime),
        new("AutopilotUpgradeVersionTag", static c => c.Autopilot.UpgradeVersionTag),
        new("BindAddr", static c => c.Addresses.Bind.ToString()),
        new("Bootstrap", static c => c.Server.Bootstrap),
        new("BootstrapExpect", static c => c.Server.BootstrapExpect),
        new("CAFile", static c => c.Tls.CaFile),
        new("CAPath", static c => c.Tls.CaPath),
        new("Cache", static c => Group(
            ("EntryFetchMaxBurst", c.Limits.CacheEntryFetchMaxBurst),
            ("EntryFetchRate", Math.Min(c.Limits.CacheEntryFetchRate, double.MaxValue)), ("Logger", null))),
        new("CertFile", static c => c.Tls.CertFile),
        new("CheckDeregisterIntervalMin", static c => c.Checks.DeregisterIntervalMin),
        new("CheckOutputMaxSize", static c => c.Checks.OutputMaxSize),
        new("CheckReapInterval", static c => c.Checks.ReapInterval),
        new("CheckUpdateInterval", static c => c.Checks.UpdateInterval),
        new("Checks", static c => c.CheckDefinitions.Select(d => DebugConfigDefinitions.Check(d, c.Checks.OutputMaxSize))),
        new("ClientAddrs", static c => c.Addresses.Client.Select(static a => a.EndPoint?.Address.ToString() ?? "unix://" + a.UnixPath)),
        new("ConfigEntryBootstrap", static _ => None),
        new("ConnectCAConfig", static _ => Group()),
        new("ConnectCAProvider", static c => c.Connect.CaProvider),
        new("ConnectEnabled", static c => c.Connect.Enabled),
        new("ConnectMeshGatewayWANFederationEnabled", static _ => false),
        new("ConnectSidecarMaxPort", static c => c.Ports.SidecarMax),
        new("ConnectSidecarMinPort", static c => c.Ports.SidecarMin),
        new("ConnectTestCALeafRootChangeSpread", static _ => TimeSpan.Zero),
        new("ConsulCoordinateUpdateBatchSize", static _ => CoordinateLimits.BatchSize),
        new("ConsulCoordinateUpdateMaxBatches", static _ => CoordinateLimits.BatchesMax),
        new("ConsulCoordinateUpdatePeriod", static c => TimeSpan.FromMilliseconds(c.Node.DevMode ? 100 : 5000)),
        new("ConsulRaftElectionTimeout", static c => RaftSettings.From(c).Timings.Election),
        new("ConsulRaftHeartbeatTimeout", static c => RaftSettings.From(c).Timings.Heartbeat),
        new("ConsulRaftLeaderLeaseTimeout", static c => RaftSettings.From(c).Timings.LeaderLease),
        new("ConsulServerHealthInterval", static c => AutopilotIntervals.Create(c).Update),
        new("DNSARecordLimit", static c => c.Dns.ARecordLimit),
        new("DNSAddrs", static c => c.Addresses.Dns.SelectMany(static a => (string[])[$"tcp://{a}", $"udp://{a}"])),
        new("DNSAllowStale", static c => c.Dns.AllowStale),
        new("DNSAltDomain", static c => c.Dns.AltDomain),
        new("DNSCacheMaxAge", static c => c.Dns.CacheMaxAge),
        new("DNSDisableCompression", static c => c.Dns.DisableCompression),
        new("DNSDomain", static c => c.Dns.Domain),
        new("DNSEnableTruncate", static c => c.Dns.EnableTruncate),
        new("DNSMaxStale", static c => c.Dns.MaxStale),
        new("DNSNodeMetaTXT", static c => c.Dns.EnableAdditionalNodeMetaTxt),
        new("DNSNodeTTL", static c => c.Dns.NodeTtl),
        new("DNSOnlyPassing", static c => c.Dns.OnlyPassing),
        new("DNSPort", static c => c.Ports.Dns),
        new("DNSRecursorTimeout", static c => c.Dns.RecursorTimeout),
        new("DNSRecursors", static c => c.Dns.Recursors),
        new("DNSSOA", static c => Group(
            ("Expire", (long)c.Dns.Soa.Expire), ("Minttl", (long)c.Dns.Soa.MinTtl), ("Refresh", (long)c.Dns.Soa.Refresh),
            ("Retry", (long)c.Dns.Soa.Retry))),
        new("DNSServiceTTL", static c => DebugGroup.Map(c.Dns.ServiceTtl)),
        new("DNSUDPAnswerLimit", static c => c.Dns.UdpAnswerLimit),
        new("DNSUseCache", static c => c.Dns.UseCache),
        new("DataDir", static c => c.Node.DataDir),
        new("Datacenter", static c => c.Node.Datacenter),
        new("DefaultQueryTime", static c => c.Server.DefaultQueryTime),
        new("DevMode", static c => c.Node.DevMode),
        new("DisableAnonymousSignature", static c => c.Node.DisableAnonymousSignature),
        new("DisableCoordinates", static c => c.Node.DisableCoordinates),
        new("DisableHTTPUnprintableCharFilter", static c => c.Http.DisableUnprintableCharFilter),
        new("DisableHostNodeID", static c => c.Node.DisableHostNodeId),
        new("DisableKeyringFile", static c => c.Gossip.DisableKeyringFile),
        new("DisableRemoteExec", static c => c.Node.DisableRemoteExec),
        new("DisableUpdateCheck", static c => c.Node.DisableUpdateCheck),
        new("DiscardCheckOutput", static c => c.Checks.DiscardOutput),
        new("DiscoveryMaxStale", static c => c.Http.DiscoveryMaxStale),
        new("EnableAgentTLSForChecks", static c => c.Checks.EnableAgentTls),
        new("EnableCentralServiceConfig", static c => c.Connect.UsesCentralSettings),
        new("EnableDebug", static c => c.Node.EnableDebug),
        new("EnableLocalScriptChecks", static c => c.Checks.EnableLocalScripts),
        new("EnableRemoteScriptChecks", static c => c.Checks.EnableRemoteScripts),
        new("EncryptKey", static _ => Hidden),
        new("EncryptVerifyIncoming", static c => c.Gossip.EncryptVerifyIncoming),
        new("EncryptVerifyOutgoing", static c => c.Gossip.EncryptVerifyOutgoing),
        new("EnterpriseRuntimeConfig", static _ => Group()),
        new("ExposeMaxPort", static c => c.Ports.ExposeMax),
        new("ExposeMinPort", static c => c.Ports.ExposeMin),
        new("GRPCAddrs", static c => c.Addresses.Grpc.Select(Address)),
        new("GRPCPort", static c => c.Ports.Grpc),
        new("GRPCTLSPort", static c => c.Ports.GrpcTls),
        new("GossipLANGossipInterval", static c => c.Gossip.Lan.GossipInterval),
        new("GossipLANGossipNodes", static c => c.Gossip.Lan.GossipNodes),
        new("GossipLANProbeInterval", static c => c.Gossip.Lan.ProbeInterval),
        new("GossipLANProbeTimeout", static c => c.Gossip.Lan.ProbeTimeout),
        new("GossipLANRetransmitMult", static c => c.Gossip.Lan.RetransmitMult),
        new("GossipLANSuspicionMult", static c => c.Gossip.Lan.SuspicionMult),
        new("GossipWANGossipInterval", static c => c.Gossip.Wan.GossipInterval),
        new("GossipWANGossipNodes", static c => c.Gossip.Wan.GossipNodes),
        new("GossipWANProbeInterval", static c => c.Gossip.Wan.ProbeInterval),
        new("GossipWANProbeTimeout", static c => c.Gossip.Wan.ProbeTimeout),
        new("GossipWANRetransmitMult", static c => c.Gossip.Wan.RetransmitMult),
        new("GossipWANSuspicionMult", static c => c.Gossip.Wan.SuspicionMult),
        new("HTTPAddrs", static c => c.Addresses.Http.Select(Address)),
        new("HTTPBlockEndpoints", static c => c.Http.BlockEndpoints),
        new("HTTPMaxConnsPerClient", static c => c.Limits.HttpMaxConnectionsPerClient),
        new("HTTPMaxHeaderBytes", static c => c.Http.MaxHeaderBytes),
        new("HTTPPort", static c => c.Ports.Http),
        new("HTTPResponseHeaders", static c => DebugGroup.Map(c.Http.ResponseHeaders)),
        new("HTTPSAddrs", static c => c.Addresses.Https.Select(Address)),
        new("HTTPSHandshakeTimeout", static c => c.Limits.HttpsHandshakeTimeout),
        new("HTTPSPort", static c => c.Ports.Https),
        new("HTTPUseCache", static c => c.Http.UseCache),
        new("KVMaxValueSize", static c => c.Limits.KvMaxValueSize),
        new("KeyFile", static _ => Hidden),
        new("LeaveDrainTime", static c => c.Server.LeaveDrainTime),
        new("LeaveOnTerm", static c => c.Node.LeaveOnTerminate),
        new("Logging", static c => Group(
            ("EnableSyslog", c.Logging.Syslog), ("LogFilePath", c.Logging.File), ("LogJSON", c.Logging.Json),
            ("LogLevel", c.Logging.Level), ("LogRotateBytes", c.Logging.RotateBytes), ("LogRotateDuration", c.Logging.RotateDuration),
            ("LogRotateMaxFiles", c.Logging.RotateMaxFiles), ("Name", ""), ("SyslogFacility", c.Logging.SyslogFacility))),
        new("MaxQueryTime", static c => c.Server.MaxQueryTime),
        new("NodeID", static c => c.Node.Id),
        new("NodeMeta", static c => DebugGroup.Map(c.Node.Meta)),
        new("NodeName", static c => c.Node.Name),
        new("PeeringEnabled", static c => c.Connect.PeeringEnabled),
        new("PidFile", static c => c.Node.PidFile),
        new("PrimaryDatacenter", static c => c.Node.PrimaryDatacenter),
        new("PrimaryGateways", static _ => None),
        new("PrimaryGatewaysInterval", static _ => KeyDefaults.Duration("primary_gateways_interval")),
        new("RPCAdvertiseAddr", static c => $"tcp://{c.Addresses.RpcAdvertise}"),
        new("RPCBindAddr", static c => $"tcp://{c.Addresses.RpcBind}"),
        new("RPCConfig", static c => Group(("EnableStreaming", c.Server.EnableStreaming))),
        new("RPCHandshakeTimeout", static c => c.Limits.RpcHandshakeTimeout),
        new("RPCHoldTimeout", static c => c.Server.RpcHoldTimeout),
        new("RPCMaxBurst", static c => c.Limits.RpcMaxBurst),
        new("RPCMaxConnsPerClient", static c => c.Limits.RpcMaxConnectionsPerClient),
        new("RPCProtocol", static c => c.Node.Protocol),
        new("RPCRateLimit", static c => c.Limits.RpcRate),
        new("RaftProtocol", static c => c.Raft.Protocol),
        new("RaftSnapshotInterval", static c => c.Raft.SnapshotInterval),
        new("RaftSnapshotThreshold", static c => c.Raft.SnapshotThreshold),
        new("RaftTrailingLogs", static c => c.Raft.TrailingLogs),
        new("ReadReplica", static c => c.Server.ReadReplica),
        new("ReconnectTimeoutLAN", static c => c.Gossip.ReconnectTimeoutLan),
        new("ReconnectTimeoutWAN", static c => c.Gossip.ReconnectTimeoutWan),
        new("RejoinAfterLeave", static c => c.Join.RejoinAfterLeave),
        new("RetryJoinIntervalLAN", static c => c.Join.RetryIntervalLan),
        new("RetryJoinIntervalWAN", static c => c.Join.RetryIntervalWan),
        new("RetryJoinLAN", static c => c.Join.RetryLan.Select(Secrets.RedactJoinAddress)),
        new("RetryJoinMaxAttemptsLAN", static c => c.Join.RetryMaxLan),
        new("RetryJoinMaxAttemptsWAN", static c => c.Join.RetryMaxWan),
        new("RetryJoinWAN", static c => c.Join.RetryWan.Select(Secrets.RedactJoinAddress)),
        new("Revision", static _ => ""),
        new("SegmentLimit", static _ => KeyDefaults.Int("segment_limit")),
        new("SegmentName", static _ => ""),
        new("SegmentNameLimit", static _ => KeyDefaults.Int("segment_name_limit")),
        new("Segments", static _ => None),
        new("SerfAdvertiseAddrLAN", static c => $"tcp://{c.Addresses.SerfLanAdvertise}"),
        new("SerfAdvertiseAddrWAN", static c => c.Addresses.SerfWanAdvertise is { } wan ? $"tcp://{wan}" : ""),
        new("SerfAllowedCIDRsLAN", static c => Networks(c.Gossip.Lan.AllowedCidrs)),
        new("SerfAllowedCIDRsWAN", static c => Networks(c.Gossip.Wan.AllowedCidrs)),
        new("SerfBindAddrLAN", static c => $"tcp://{c.Addresses.SerfLanBind}"),
        new("SerfBindAddrWAN", static c => c.Addresses.SerfWanBind is { } bind ? $"tcp://{bind}" : ""),
        new("SerfPortLAN", static c => c.Ports.SerfLan),
        new("SerfPortWAN", static c => c.Ports.SerfWan),
        new("ServerMode", static c => c.Server.Enabled),
        new("ServerName", static c => c.Tls.ServerName),
        new("ServerPort", static c => c.Ports.Server),
        new("Services", static c => c.ServiceDefinitions.Select(d => DebugConfigDefinitions.Service(d, c.Checks.OutputMaxSize))),
        new("SessionTTLMin", static c => c.Server.SessionTtlMin),
        new("SkipLeaveOnInt", static c => c.Node.SkipLeaveOnInterrupt),
        new("StartJoinAddrsLAN", static c => c.Join.StartLan.Select(Secrets.RedactJoinAddress)),
        new("StartJoinAddrsWAN", static c => c.Join.StartWan.Select(Secrets.RedactJoinAddress)),
        new("SyncCoordinateIntervalMin", static c => c.Checks.SyncCoordinateIntervalMin),
        new("SyncCoordinateRateTarget", static c => c.Checks.SyncCoordinateRateTarget),
        new("TLSCipherSuites", static c => c.Tls.CipherSuites),
        new("TLSMinVersion", static c => c.Tls.MinVersion),
        new("TLSPreferServerCipherSuites", static c => c.Tls.PreferServerCipherSuites),
        new("TaggedAddresses", static c => DebugGroup.Map(c.Addresses.Tagged)),
        new("Telemetry", static c => DebugConfigAbsent.Telemetry(c.Telemetry)),
        new("TranslateWANAddrs", static c => c.Node.TranslateWanAddresses),
        new("TxnMaxReqLen", static c => c.Limits.TxnMaxRequestLength),
        new("UIConfig", static c => Group(
            ("ContentPath", c.Ui.ContentPath), ("DashboardURLTemplates", DebugGroup.Map(c.Ui.DashboardUrlTemplates)),
            ("Dir", c.Ui.Dir), ("Enabled", c.Ui.Enabled),
            ("MetricsProvider", c.Ui.Metrics.Provider), ("MetricsProviderFiles", c.Ui.Metrics.ProviderFiles),
            ("MetricsProviderOptionsJSON", c.Ui.Metrics.ProviderOptionsJson),
            ("MetricsProxy", Group(
                ("AddHeaders", c.Ui.Metrics.AddHeaders.Select(static header => Group(("Name", header.Key), ("Value", Hidden)))),
                ("BaseURL", ProbeUrl.TryParse(c.Ui.Metrics.BaseUrl, out ProbeUrl url, out _) ? Secrets.RedactUrl(url.ToString()) : ""),
                ("PathAllowlist", c.Ui.Metrics.PathAllowlist))))),
        new("UnixSocketGroup", static c => c.Http.UnixSockets.Group),
        new("UnixSocketMode", static c => c.Http.UnixSockets.Mode is { } mode ? Convert.ToString((int)mode, 8) : ""),
        new("UnixSocketUser", static c => c.Http.UnixSockets.User),
        new("UseStreamingBackend", static c => c.Server.UseStreamingBackend),
        new("VerifyIncoming", static c => c.Tls.VerifyIncoming),
        new("VerifyIncomingHTTPS", static c => c.Tls.VerifyIncomingHttps),
        new("VerifyIncomingRPC", static c => c.Tls.VerifyIncomingRpc),
        new("VerifyOutgoing", static c => c.Tls.VerifyOutgoing),
        new("VerifyServerHostname", static c => c.Tls.VerifyServerHostname),
        new("Version", static c => c.ApiVersion.Release),
        new("VersionPrerelease", static _ => ""),
        new("Watches", static c => c.Watches.Select(static _ => Group())),
    ];

    private static readonly KeyValuePair<string, Func<AgentConfig, object>>[] s_inOrder =
        [.. Settings.OrderBy(static setting => setting.Key, StringComparer.Ordinal)];

    public static void Write(Utf8JsonWriter writer, AgentConfig config)
    {
        writer.WriteStartObject();
        foreach ((string name, Func<AgentConfig, object> read) in s_inOrder)
        {
            writer.WritePropertyName(name);
            Write(writer, read(config));
        }

        writer.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter writer, object? value)
    {
        switch (value)
        {
            case null:
                writer.WriteNullValue();
                break;
            case string text:
                writer.WriteStringValue(Secrets.Redact(text));
                break;
            case bool flag:
                writer.WriteBooleanValue(flag);
                break;
            case int number:
                writer.WriteNumberValue(number);
                break;
            case long number:
                writer.WriteNumberValue(number);
                break;
            case double number:
                writer.WriteNumberValue(number);
                break;
            case TimeSpan duration:
                writer.WriteStringValue(GoDuration.Format(duration));
                break;
            case IEnumerable<string> list:
                writer.WriteStartArray();
                foreach (string item in list) writer.WriteStringValue(Secrets.Redact(item));
                writer.WriteEndArray();
                break;
            case IEnumerable<DebugGroup> list:
                writer.WriteStartArray();
                foreach (DebugGroup item in list) Write(writer, item);
                writer.WriteEndArray();
                break;
            case object?[] list:
                writer.WriteStartArray();
                foreach (object? item in list) Write(writer, item);
                writer.WriteEndArray();
                break;
            case DebugGroup map:
                writer.WriteStartObject();
                foreach ((string key, object? item) in map.Settings.OrderBy(static setting => setting.Name, StringComparer.Ordinal))
                {
                    writer.WritePropertyName(key);
                    Write(writer, item);
                }

                writer.WriteEndObject();
                break;
            default:
                throw new InvalidOperationException($"a setting of type {value.GetType()} has no form");
        }
    }

    /// <summary>Creates an object with the given fields.</summary>
    public static DebugGroup Group(params (string Name, object? Value)[] settings) => new(settings);

    private static IEnumerable<string> Networks(IReadOnlyList<IPNetwork>? networks) =>
        (networks ?? []).Select(static network => network.ToString());

    private static string Address(ListenAddress address) =>
        address.UnixPath is { } path ? $"unix://{path}" : $"tcp://{address.EndPoint}";
}
