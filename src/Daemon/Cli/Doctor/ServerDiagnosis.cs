using System.Globalization;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Queries all servers, and checks for conditions that prevent writes now or will prevent them later.</summary>
internal sealed class ServerDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies, CertificateDiagnosis certificates)
{
    private const ulong Gigabyte = 1UL << 30;

    /// <summary>Clock skew matters because each node checks token and certificate expiry against its own clock.</summary>
    private static readonly TimeSpan s_clockTolerance = TimeSpan.FromSeconds(1);

    /// <summary>The areas that only a server's own report covers.</summary>
    private static readonly string[] s_reportAreas =
        [Areas.Backups, Areas.Certificates, Areas.Clocks, Areas.Disks, Areas.Kv, Areas.Performance];

    public static string[] CheckedAreas => [.. s_reportAreas, Areas.Quorum, Areas.Replication, Areas.Versions];

    /// <summary>Whether a server has reported that it is the leader.</summary>
    public bool HasLeader { get; private set; }

    /// <summary>The name of a server that a large request might end for lack of memory, or null.</summary>
    public string? ShortOfMemory { get; private set; }

    /// <returns>Whether the servers' reports were read.</returns>
    public async Task<bool> RunAsync()
    {
        if (!diagnosis.IsSelected(CheckedAreas)) return false;
        Reply reply = await client.SurveyServersAsync();
        if (!reply.TryRead(
            static root => root.Items().Select(static item => new SurveyedServer(item)).ToArray(), out SurveyedServer[]? servers,
            out string error))
        {
            if (reply.Status == 404 || RpcErrors.IsUnknownMethod(error)) await CheckWithAutopilotAsync();
            else diagnosis.MarkUnknown(CheckedAreas, error, "operator:read");
            return false;
        }

        await CheckAsync(servers);
        return true;
    }

    private async Task CheckAsync(SurveyedServer[] servers)
    {
        ShortOfMemory = Array.Find(servers, static each =>
            each.Figures.Load is { HeapLimitBytes: > 0 } load && load.HeapBytes >= load.HeapLimitBytes * MemoryBudget.NearlyFull)?.Name;
        await ReportFencedAsync(servers);
        if (servers.Any(static each => each.InRaft && (each.IsAbandoned || each.FenceReason.Length > 0)))
        {
            // The quorum of an abandoned or stray cluster is meaningless, and must not be repaired.
            diagnosis.MarkUnknown([.. s_reportAreas, Areas.Versions], "not checked while a Raft peer is fenced");
            return;
        }

        string[] old = await new OldServerDiagnosis(client, diagnosis).FindAsync();
        servers = [.. servers.Where(each => !each.IsAbandoned && (each.InRaft || !old.Contains(each.Name)))];
        SurveyedServer[] reporting = [.. servers.Where(static each => each.Error.Length == 0)];
        foreach (SurveyedServer server in servers.Where(static each => each.IsReachable && each.Error.Length > 0))
        {
            if (!RpcErrors.IsUnknownMethod(server.Error)) diagnosis.MarkUnknown(CheckedAreas, $"{server.Name}: {server.Error}");
        }

        await new QuorumDiagnosis(client, diagnosis, remedies).RunAsync(servers);
        if (servers.Any(static each => RpcErrors.IsUnknownMethod(each.Error))) await CheckWithAutopilotAsync(isCounted: true);
        diagnosis.MarkChecked(Areas.Certificates, Areas.Clocks, Areas.Disks, Areas.Quorum, Areas.Versions);
        if (servers.Any(static each => TlsErrors.IsTls(each.Error))) diagnosis.MarkImplicated(Areas.Certificates);
        // A wrong clock breaks TLS, so that the server cannot report it.
        if (servers.Any(static each => each.IsDisconnected)) diagnosis.MarkImplicated(Areas.Clocks);
        foreach (SurveyedServer server in reporting) Check(server);
        Compare(reporting, isComplete: reporting.Length == servers.Length);
        CheckSchedules(servers);
        ReportIgnoredRestore([.. reporting.Where(static each => each.IsRestoreIgnored).Select(static each => each.Name)]);
        KvStoreDiagnosis.Check(reporting, diagnosis);
        PerformanceDiagnosis.Check(servers, diagnosis);
        StateLevelDiagnosis.Check(servers, diagnosis, remedies);
        // Only a leader replicates, and the request would wait for one.
        HasLeader = reporting.Any(static each => each.Leader == each.Address);
        if (HasLeader) await new KvReplicationDiagnosis(client, diagnosis, remedies).RunAsync();
    }

    private Task CheckWithAutopilotAsync(bool isCounted = false)
    {
        diagnosis.MarkUnknown(
            s_reportAreas, "not reported by servers running Consul or an earlier Consul.Fast version, or through such a client agent");
        return new AutopilotDiagnosis(client, diagnosis, remedies).RunAsync(isCounted);
    }

    private async Task ReportFencedAsync(SurveyedServer[] servers)
    {
        foreach (SurveyedServer server in servers.Where(static each => each.IsAbandoned || each.FenceReason.Length > 0))
        {
            if (ImportDiagnosis.TryReport(server.FenceReason, diagnosis)) continue;
            GossipMember[] members = client.IsLocalDatacenter ? (await client.ListLanAsync()).Members : [];
            string directory = members.Any(each => each.Id == server.Id && each.HasImport) ? "raft-fast" : "raft";
            string remedy = $"mv DATA_DIR/{directory} DATA_DIR/{directory}.old && systemctl start consul-fast";
            if (server.IsAbandoned)
            {
                diagnosis.AddCritical(
                    Areas.Quorum,
                    $"{server.Name} was abandoned by \"operator raft recover\", but is running with its old data. "
                    + "If the recovered cluster is healthy, stop all such servers, and then start each without its Raft log",
                    remedy);
            }
            else
            {
                diagnosis.AddCritical(Areas.Quorum, server.FenceReason, remedy);
            }
        }
    }

    /// <summary>An advisory, because another program may save snapshots. A server that sent no report may have a schedule.</summary>
    private void CheckSchedules(SurveyedServer[] servers)
    {
        if (servers.Any(static each => each.AreBackupsFresh)) diagnosis.MarkChecked(Areas.Backups);
        if (servers.Length == 0 || !servers.All(static each => each.AreBackupsDisabled)) return;
        diagnosis.AddAdvisory(
            Areas.Backups,
            "no server saves snapshots on a schedule. Unless another program saves them, set snapshot_schedule.path on the servers",
            remedies.FormatForDatacenter("snapshot save", "backup.snap"));
    }

    private void ReportIgnoredRestore(string[] names)
    {
        if (names.Length == 0) return;
        diagnosis.AddWarning(
            Areas.Backups,
            $"restore is set on {NameList.Format(names)}, but the cluster first started without it and has never restored a snapshot. "
            + "Restore the file, which discards every write since that start, or remove the setting",
            remedies.FormatForDatacenter("snapshot restore", "FILE"));
    }

    private void CheckDisk(SurveyedServer server)
    {
        if (server.IsDataMissing)
        {
            string message = $"the data directory of {server.Name} was deleted or moved while it was running, so it loses its state when "
                + "it stops. Save a snapshot before you restart it";
            diagnosis.AddCause(Areas.Disks, message, remedies.FormatForDatacenter("snapshot save", "backup.snap"));
        }
        else if (server.DiskError.Length > 0)
        {
            diagnosis.AddCause(Areas.Disks, $"{server.Name} cannot write its data directory: {server.DiskError}", "df -h");
        }

        if (server.DiskBytes > 0 && (server.DiskFreeBytes < Gigabyte / 2 || server.DiskFreeBytes < server.DiskBytes / 20))
        {
            string free = (server.DiskFreeBytes / (double)Gigabyte).ToString("0.0", CultureInfo.InvariantCulture);
            string message = $"{server.Name} has {free} GB free for its data directory; its writes will fail when the disk is full";
            diagnosis.AddCause(Areas.Disks, message, "df -h");
        }
    }

    private void Check(SurveyedServer server)
    {
        CheckDisk(server);
        if (server.ClockAhead.Duration() > s_clockTolerance)
        {
            string side = server.ClockAhead > TimeSpan.Zero ? "ahead of" : "behind";
            diagnosis.AddWarning(
                Areas.Clocks, $"the clock of {server.Name} is {GoDuration.Format(server.ClockAhead.Duration())} {side} the queried server",
                Remedies.SyncClock);
        }

        if (server.BackupError.Length > 0)
        {
            string message = $"scheduled snapshots are failing on {server.Name} ({server.BackupError}). Save manually until this is fixed";
            diagnosis.AddCritical(Areas.Backups, message, remedies.FormatForDatacenter("snapshot save", "backup.snap"));
        }

        CheckCa(server);
        if (server.CertificateExpiry > 0) certificates.CheckUnadvertised(server.Id, server.Name, server.CertificateExpiry);
    }

    private void CheckCa(SurveyedServer server)
    {
        bool isRoot = NeedsNewRoot(server.IsCaDown ? server.CaError : server.CaWarning);
        string advice = isRoot ? " in the primary datacenter" : ". If the CA's configuration is the cause, replace it";
        string remedy = isRoot ? remedies.FormatForAgent(ExpiryKind.MeshRoot.Remedy)
            : remedies.FormatForDatacenter(ExpiryKind.MeshIntermediate.Remedy, "-config-file=FILE");
        if (server.IsCaDown)
        {
            string message = server.CaError.Length > 0
                ? $"the Connect CA on {server.Name} cannot issue service certificates: {server.CaError}{advice}"
                : $"the Connect CA is not initialized and cannot issue service certificates; check the logs on {server.Name}";
            diagnosis.AddCritical(Areas.Certificates, message, remedy);
        }
        else if (server.CaWarning.Length > 0)
        {
            string message = $"the Connect CA on {server.Name} needs attention: {server.CaWarning}{advice}";
            diagnosis.AddWarning(Areas.Certificates, message, remedy);
        }
    }

    private static bool NeedsNewRoot(string problem) => problem.Contains(ConnectCaMethods.RootName, StringComparison.Ordinal);

    /// <param name="isComplete">Whether all servers sent a report.</param>
    private void Compare(SurveyedServer[] servers, bool isComplete)
    {
        string[] withoutTls = [.. servers.Where(static each => each.CertificateExpiry == 0).Select(static each => each.Name)];
        if (withoutTls.Length > 0 && withoutTls.Length < servers.Length)
        {
            string message = $"some servers have no TLS certificate: {string.Join(", ", withoutTls)}. Set cert_file and key_file on them";
            diagnosis.AddAdvisory(Areas.Certificates, message);
        }

        int versionCount = servers.DistinctBy(static each => each.Version).Count();
        if (versionCount == 1 && isComplete) diagnosis.AddDetail(Areas.Versions, $"all servers run Consul.Fast {servers[0].Version}");
        if (versionCount < 2) return;
        string versions = string.Join(", ", servers.Select(static each => $"{each.Name} {each.Version}"));
        diagnosis.AddWarning(Areas.Versions, $"the servers run different versions: {versions}. Finish the upgrade");
    }
}
