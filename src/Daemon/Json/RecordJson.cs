using System.Text.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>Encodes records in the JSON format of Consul's HTTP API.</summary>
[JsonWriters(typeof(CheckServiceNode), typeof(ServiceInstance), typeof(NodeServices), typeof(NodeServiceList), typeof(Session))]
[JsonWriters(typeof(AgentService), typeof(AgentServiceRegistration))]
[JsonWriters(typeof(CatalogRegistration), typeof(ExternalCheckHolder))]
[JsonWriters(typeof(ManualVirtualIpsResult))]
[JsonWriters(typeof(HealthResync), typeof(HealthChange))]
[JsonWriters(typeof(DatacenterMap), typeof(TxnResponse), typeof(KeyringResponse))]
[JsonWriters(typeof(NodeInfo), typeof(NodeSummary), typeof(ServiceSummary), typeof(ServiceBrief))]
[JsonWriters(typeof(HistorySample), typeof(OutageReport), typeof(PageSettings))]
[JsonWriters(typeof(RaftConfiguration), typeof(AutopilotConfiguration), typeof(PreparedQuery))]
[JsonWriters(typeof(AclToken), typeof(TokenStub), typeof(AclPolicy), typeof(PolicyStub), typeof(AclRole), typeof(AclTemplateVariables))]
[JsonWriters(typeof(LegacyAcl), typeof(AccessCheckResult), typeof(BootstrapResponse), typeof(ExpandedToken), typeof(TemplateDescription))]
[JsonWriters(typeof(AclAuthMethod), typeof(AuthMethodStub), typeof(AclBindingRule), typeof(AclReplicationStatus))]
[JsonWriters(typeof(LoginParameters), typeof(KvReplicationStatus))]
[JsonWriters(typeof(IndexedCARoots), typeof(CAConfiguration), typeof(IssuedCert), typeof(AuthorizationQuestion))]
[JsonWriters(typeof(IConfigEntry), typeof(MeshEntry), typeof(CompiledDiscoveryChain))]
[JsonWriters(typeof(AutoConfigResponse))]
[JsonWriters(typeof(UsageReport), typeof(CatalogSummary))]
[JsonWriters(typeof(MigrationReport), typeof(KvDiffReport), typeof(NewTokenBody))]
[JsonWriters(typeof(KvHistoryRule), typeof(KvVersion), typeof(KvRollbackResult), typeof(KvExportEntry))]
[JsonWriters(typeof(Intention), typeof(IntentionQueryCheckResponse), typeof(GatewayService), typeof(TopologySummary))]
[JsonWriters(typeof(PeeringResponse), typeof(PeeringHealth), typeof(ResolvedExportedService), typeof(PeeringToken))]
[JsonWriters(typeof(PeeringGenerateTokenRequest), typeof(PeeringGenerateTokenResponse), typeof(PeeringEstablishRequest))]
[JsonWriters(typeof(FederationState), typeof(DnsAccess))]
[JsonWriters(typeof(ServerCondition), typeof(BenchReport), typeof(DoctorReport), typeof(TopReport), typeof(CheckRunReport))]
internal static partial class RecordJson
{
    public static void Write(Utf8JsonWriter writer, KvRow entry)
    {
        writer.WriteStartObject();
        writer.WriteNumber("LockIndex"u8, entry.LockIndex);
        writer.WriteString("Key"u8, entry.Key);
        writer.WriteNumber("Flags"u8, entry.Flags);
        if (entry.Value is { Length: > 0 } value) writer.WriteBase64String("Value"u8, value);
        else writer.WriteNull("Value"u8);
        if (entry.Session.Length > 0) writer.WriteString("Session"u8, entry.Session);
        if (entry.Expiry is { } expiry)
        {
            writer.WriteString("TTL"u8, GoDuration.Format(expiry.TtlNs));
            writer.WriteString("ExpiresAt"u8, expiry.ExpiresAt.ToString());
        }

        writer.WriteNumber("CreateIndex"u8, entry.CreateIndex);
        writer.WriteNumber("ModifyIndex"u8, entry.ModifyIndex);
        writer.WriteEndObject();
    }
}
