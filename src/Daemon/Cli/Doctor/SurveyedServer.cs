using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Telemetry.Load.Core;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>One entry of <c>/v1/operator/servers</c>. The fields are documented on <see cref="Rpc.Messages.ServerCondition"/>.</summary>
internal sealed class SurveyedServer(JsonElement item)
{
    public string Id { get; } = item.Text("ID");

    /// <summary>The node name, or the ID of a Raft peer that is not in the gossip pool.</summary>
    public string Name { get; } = item.Text("Node") is { Length: > 0 } node ? node : item.Text("ID");

    public string Address { get; } = item.Text("Address");

    public bool IsAlive { get; } = item.Text("Status") == "alive";

    public bool InRaft { get; } = item.Flag("InRaft");

    public bool IsVoter { get; } = item.Flag("Voter");

    public bool IsReadReplica { get; } = item.Flag("ReadReplica");

    public bool IsReachable { get; } = item.Flag("Answers");

    public bool IsUnproven { get; } = item.Flag("Unproven");

    /// <summary>Whether RPCs to the server fail although it is running. Such a server must not be removed or abandoned.</summary>
    public bool IsDisconnected => !IsReachable && (IsAlive || TlsErrors.IsTls(Error));

    /// <summary>Why the server sent no report. If it is not empty, the properties that come from the report are unset.</summary>
    public string Error { get; } = item.Text("Error");

    public int BootstrapExpect { get; } = (int)item.Field("BootstrapExpect").Real();

    public int? MaxStateLevel { get; } = ReadLevel(item, "MaxStateLevel");

    public int? StateLevelCap { get; } = ReadLevel(item, "StateLevelCap");

    public int StateLevel { get; } = (int)item.Field("Report").Number("StateLevel");

    public bool IgnoresIdempotencyKeys { get; } = item.Field("Report").Flag("IgnoresIdempotencyKeys");

    public int RaftMultiplier { get; } = (int)item.Field("Report").Number("RaftMultiplier");

    public TimeSpan ClockAhead { get; } = TimeSpan.FromTicks((long)item.Field("ClockAhead").Real() / TimeSpan.NanosecondsPerTick);

    public string Version { get; } = item.Field("Report").Text("Version");

    public string Leader { get; } = item.Field("Report").Text("Leader");

    public ulong LastIndex { get; } = item.Field("Report").Number("LastIndex");

    public ulong DiskBytes { get; } = item.Field("Report").Number("DiskBytes");

    public ulong DiskFreeBytes { get; } = item.Field("Report").Number("DiskFreeBytes");

    public string DiskError { get; } = item.Field("Report").Text("DiskError");

    public bool IsDataMissing { get; } = item.Field("Report").Flag("DataMissing");

    /// <summary>In seconds since the Unix epoch; 0 if the server has no certificate.</summary>
    public long CertificateExpiry { get; } = (long)item.Field("Report").Field("CertificateEnd").Real();

    public bool IsAbandoned { get; } = item.Field("Report").Flag("GivenUp");

    public string FenceReason { get; } = item.Field("Report").Text("FenceReason");

    public bool IsCaDown { get; } = item.Field("Report").Flag("AuthorityDown");

    public string CaError { get; } = item.Field("Report").Text("CAError");

    public string CaWarning { get; } = item.Field("Report").Text("CAWarning");

    public string BackupError { get; } = item.Field("Report").Text("BackupError");

    public bool AreBackupsDisabled { get; } = item.Field("Report").Flag("BackupsDisabled");

    public bool AreBackupsFresh { get; } = item.Field("Report").Flag("BackupsFresh");

    public bool IsRestoreIgnored { get; } = item.Field("Report").Flag("RestoreIgnored");

    public long KvStoreBytes { get; } = (long)item.Field("Report").Number("KVStoreBytes");

    public long KvHistoryBytes { get; } = (long)item.Field("Report").Number("KVHistoryBytes");

    public long KvStoreLimitBytes { get; } = (long)item.Field("Report").Number("KVStoreLimitBytes");

    public ServerFigures Figures { get; } = LoadSurvey.Read(item, LoadPeriod.Minute);

    private static int? ReadLevel(JsonElement item, string name) =>
        item.Field(name) is { ValueKind: JsonValueKind.Number } level ? (int)level.Real() : null;
}
