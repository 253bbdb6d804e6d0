using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The configuration in <c>agent/self</c> has the fields that tools expect from Consul, with the same JSON types.</summary>
public sealed class AgentSelfTests
{
    private static readonly Dictionary<string, string> s_members = new()
    {
        ["flag"] = """
            ACLEnableKeyListPolicy ACLTokenReplication ACLsEnabled AutoEncryptAllowTLS AutoEncryptTLS AutopilotCleanupDeadServers
            AutopilotDisableUpgradeMigration Bootstrap ConnectEnabled ConnectMeshGatewayWANFederationEnabled DNSAllowStale
            DNSDisableCompression DNSEnableTruncate DNSNodeMetaTXT DNSOnlyPassing DNSUseCache DevMode DisableAnonymousSignature
            DisableCoordinates DisableHTTPUnprintableCharFilter DisableHostNodeID DisableKeyringFile DisableRemoteExec
            DisableUpdateCheck DiscardCheckOutput EnableAgentTLSForChecks EnableCentralServiceConfig EnableDebug
            EnableLocalScriptChecks EnableRemoteScriptChecks EncryptVerifyIncoming EncryptVerifyOutgoing HTTPUseCache LeaveOnTerm
            PeeringEnabled
            ReadReplica RejoinAfterLeave ServerMode SkipLeaveOnInt TLSPreferServerCipherSuites TranslateWANAddrs UseStreamingBackend
            VerifyIncoming VerifyIncomingHTTPS VerifyIncomingRPC VerifyOutgoing VerifyServerHostname
            """,
        ["list"] = """
            AllowWriteHTTPFrom AutoEncryptDNSSAN AutoEncryptIPSAN Checks ClientAddrs ConfigEntryBootstrap DNSAddrs DNSRecursors
            GRPCAddrs HTTPAddrs HTTPBlockEndpoints HTTPSAddrs PrimaryGateways RetryJoinLAN RetryJoinWAN Segments SerfAllowedCIDRsLAN
            SerfAllowedCIDRsWAN Services StartJoinAddrsLAN StartJoinAddrsWAN TLSCipherSuites Watches
            """,
        ["number"] = """
            AutopilotMaxTrailingLogs AutopilotMinQuorum BootstrapExpect CheckOutputMaxSize ConnectSidecarMaxPort
            ConnectSidecarMinPort ConsulCoordinateUpdateBatchSize ConsulCoordinateUpdateMaxBatches DNSARecordLimit DNSPort
            DNSUDPAnswerLimit ExposeMaxPort ExposeMinPort GRPCPort GRPCTLSPort GossipLANGossipNodes GossipLANRetransmitMult
            GossipLANSuspicionMult GossipWANGossipNodes GossipWANRetransmitMult GossipWANSuspicionMult HTTPMaxConnsPerClient
            HTTPMaxHeaderBytes HTTPPort HTTPSPort KVMaxValueSize RPCMaxBurst RPCMaxConnsPerClient RPCProtocol RPCRateLimit
            RaftProtocol RaftSnapshotThreshold RaftTrailingLogs RetryJoinMaxAttemptsLAN RetryJoinMaxAttemptsWAN SegmentLimit
            SegmentNameLimit SerfPortLAN SerfPortWAN ServerPort SyncCoordinateRateTarget TxnMaxReqLen
            """,
        ["object"] = """
            ACLTokens AutoConfig Cache ConnectCAConfig DNSSOA DNSServiceTTL EnterpriseRuntimeConfig HTTPResponseHeaders Logging
            NodeMeta RPCConfig TaggedAddresses Telemetry UIConfig
            """,
        ["text"] = """
            ACLDatacenter ACLDefaultPolicy ACLDisabledTTL ACLDownPolicy ACLMasterToken ACLPolicyTTL ACLRoleTTL ACLTokenTTL
            AEInterval AdvertiseAddrLAN AdvertiseAddrWAN AdvertiseReconnectTimeout AutopilotLastContactThreshold
            AutopilotRedundancyZoneTag AutopilotServerStabilizationTime AutopilotUpgradeVersionTag BindAddr CAFile CAPath CertFile
            CheckDeregisterIntervalMin CheckReapInterval CheckUpdateInterval ConnectCAProvider ConnectTestCALeafRootChangeSpread
            ConsulCoordinateUpdatePeriod ConsulRaftElectionTimeout ConsulRaftHeartbeatTimeout ConsulRaftLeaderLeaseTimeout
            ConsulServerHealthInterval DNSAltDomain DNSCacheMaxAge DNSDomain DNSMaxStale DNSNodeTTL DNSRecursorTimeout DataDir
            Datacenter DefaultQueryTime DiscoveryMaxStale EncryptKey GossipLANGossipInterval GossipLANProbeInterval
            GossipLANProbeTimeout GossipWANGossipInterval GossipWANProbeInterval GossipWANProbeTimeout HTTPSHandshakeTimeout KeyFile
            LeaveDrainTime MaxQueryTime NodeID NodeName PidFile PrimaryDatacenter PrimaryGatewaysInterval RPCAdvertiseAddr
            RPCBindAddr RPCHandshakeTimeout RPCHoldTimeout RaftSnapshotInterval ReconnectTimeoutLAN ReconnectTimeoutWAN
            RetryJoinIntervalLAN RetryJoinIntervalWAN Revision SegmentName SerfAdvertiseAddrLAN SerfAdvertiseAddrWAN SerfBindAddrLAN
            SerfBindAddrWAN ServerName SessionTTLMin SyncCoordinateIntervalMin TLSMinVersion UnixSocketGroup UnixSocketMode
            UnixSocketUser Version VersionPrerelease
            """,
    };

    [Fact]
    public async Task DebugConfig_has_every_field_with_its_JSON_type()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = """{"services":[{"name":"web","port":80,"check":{"ttl":"90s"}}],"check":{"name":"c1","ttl":"60s"}}""",
        });
        JsonElement config = (await agent.Api.Get("/v1/agent/self")).Expect(200).Json.GetProperty("DebugConfig");
        foreach ((string kind, string names) in s_members)
        {
            string[] expected = names.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            Assert.Equal(expected, config.EnumerateObject().Where(member => GetKind(member.Value) == kind).Select(static member => member.Name));
        }

        foreach (string secret in (string[])["ACLMasterToken", "EncryptKey", "KeyFile"]) Assert.Equal("hidden", config.GetProperty(secret).GetString());
        JsonElement service = config.GetProperty("Services")[0];
        Assert.Equal(("web", 80, "hidden"), (Text(service, "Name"), service.GetProperty("Port").GetInt32(), Text(service, "Token")));
        Assert.Equal("1m30s", Text(service.GetProperty("Checks")[0], "TTL"));
        Assert.Equal(("c1", "1m0s"), (Text(config.GetProperty("Checks")[0], "Name"), Text(config.GetProperty("Checks")[0], "TTL")));
    }

    private static string? Text(JsonElement parent, string name) => parent.GetProperty(name).GetString();

    private static string GetKind(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.True or JsonValueKind.False => "flag",
        JsonValueKind.Number => "number",
        JsonValueKind.String => "text",
        JsonValueKind.Array => "list",
        JsonValueKind.Object => "object",
        _ => "null",
    };
}
