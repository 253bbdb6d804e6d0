using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks whether the servers can commit writes, and looks for conditions that will prevent writes later.</summary>
internal static class ServerExamination
{
    private const long Gigabyte = 1L << 30;

    /// <summary>Matches autopilot's default for <c>max_trailing_logs</c>.</summary>
    private const ulong TrailingEntries = 250;

    /// <summary>Clock skew matters because each node checks token and certificate expiry against its own clock.</summary>
    private static readonly TimeSpan s_clockTolerance = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_certificateTime = TimeSpan.FromDays(28);

    private static readonly string[] s_areas = ["certificates", "clocks", "disks", "quorum", "versions"];

    public static async Task RunAsync(ConsulClient client, Diagnosis diagnosis)
    {
        Reply reply = await client.GetAsync("/v1/operator/servers");
        if (!reply.TryRead(static root => root.Items().Select(Read).ToArray(), out Server[]? servers, out string error))
        {
            if (reply.Status == 404 || RpcErrors.IsUnknownMethod(error))
                await OtherServers.ExamineAsync(client, diagnosis);
            else diagnosis.CannotSee(string.Join(", ", s_areas), error, "operator:read");
            return;
        }

        ReportFenced(servers, diagnosis);
        // The quorum of an abandoned or stray cluster is meaningless, and must not be repaired.
        if (servers.Any(static each => each.InRaft && (each.GivenUp || each.FenceReason.Length > 0))) return;
        servers = [.. servers.Where(static each => !each.GivenUp)];
        foreach (string area in s_areas) diagnosis.Look(area);
        LookAtQuorum(servers, diagnosis);
        Server[] present = [.. servers.Where(static each => each.Error.Length == 0)];
        ulong newest = present.Select(static each => each.LastIndex).DefaultIfEmpty().Max();
        bool isLed = present.Any(static each => each.Leader.Length > 0);
        foreach (Server server in present)
        {
            LookAt(server, diagnosis);
            string fault = isLed && server.Leader.Length == 0 ? "is not following the leader yet"
                : newest - server.LastIndex > TrailingEntries ? $"is {newest - server.LastIndex} log entries behind" : "";
            if (fault.Length > 0) diagnosis.Warn("quorum", $"{server.Node} {fault}", "consul-fast operator autopilot state");
        }

        string[] versions = [.. present.Select(static each => each.Version).Distinct().Order(StringComparer.Ordinal)];
        if (versions.Length < 2) return;
        string list = string.Join(", ", present.Select(static each => $"{each.Node} {each.Version}"));
        diagnosis.Warn("versions", $"the servers run different versions: {list}. Finish the upgrade");
    }

    private static void ReportFenced(Server[] servers, Diagnosis diagnosis)
    {
        const string Remedy = "mv DATA_DIR/raft DATA_DIR/raft.old && systemctl start consul-fast";
        foreach (Server server in servers)
        {
            if (server.GivenUp)
            {
                diagnosis.Critical(
                    "quorum",
                    $"{server.Node} was given up by \"operator raft recover\", but is running with its old data. "
                    + "If the recovered cluster is healthy, stop all such servers, and then start each without its Raft log",
                    Remedy);
            }
            else if (server.FenceReason.Length > 0)
            {
                diagnosis.Critical("quorum", server.FenceReason, Remedy);
            }
        }
    }

    private static void LookAtQuorum(Server[] servers, Diagnosis diagnosis)
    {
        Server[] voters = [.. servers.Where(static each => each.Voter)];
        int present = voters.Count(static each => each.Answers), quorum = (voters.Length / 2) + 1;
        bool isLost = present < quorum;
        if (voters.Length == 0)
        {
            const string Message = "the cluster is not bootstrapped yet; waiting for bootstrap_expect servers to join";
            diagnosis.Critical("quorum", Message, "consul-fast join ADDRESS");
            return;
        }

        if (isLost)
        {
            diagnosis.Critical(
                "quorum",
                $"quorum lost, writes are unavailable: {present} of {voters.Length} voters reachable, {quorum} required. "
                + "Start the missing servers. Recover without them only if they are permanently lost",
                "consul-fast operator raft recover");
        }
        else if (!servers.Any(static each => each.Leader.Length > 0))
        {
            const string Message = "no leader, although a quorum of servers is reachable; check the server logs";
            diagnosis.Critical("quorum", Message, "consul-fast monitor -log-level=DEBUG");
        }

        foreach (Server server in servers) LookAtMember(server, isLost, isTight: present == quorum, diagnosis);
    }

    /// <param name="isLost">Whether quorum is lost.</param>
    /// <param name="isTight">Whether exactly a quorum of voters is reachable.</param>
    private static void LookAtMember(Server server, bool isLost, bool isTight, Diagnosis diagnosis)
    {
        string name = server.Node.Length > 0 ? server.Node : server.Id;
        if (server is { InRaft: false, Status: "alive" })
        {
            diagnosis.Warn(
                "quorum", $"{name} is in the gossip pool but is not a Raft peer yet; the leader retries {server.Address} every minute",
                "consul-fast operator autopilot state");
        }
        else if (server.Answers && server.Error.Length > 0)
        {
            diagnosis.CannotSee(name, server.Error);
        }
        else if (server is { InRaft: true, Answers: false })
        {
            string rest = isTight ? "; one more failure stops writes" : "";
            string remedy = isLost ? "" : ShellText.Command($"consul-fast operator raft remove-peer -id={server.Id}");
            string choice = isLost ? "Start it" : "Start it, or remove it if it is permanently lost";
            string message = $"{name} is unreachable ({server.Error}){rest}. {choice}";
            diagnosis.Critical("quorum", message, remedy);
        }

        if (server is { InRaft: true, Answers: true, Voter: false })
        {
            diagnosis.Warn(
                "quorum",
                $"{name} is a non-voter and adds no failure tolerance; it is promoted once healthy for server_stabilization_time",
                "consul-fast operator autopilot state");
        }
    }

    private static void LookAt(Server server, Diagnosis diagnosis)
    {
        if (server.DiskBytes > 0 && (server.DiskFreeBytes < Gigabyte / 2 || server.DiskFreeBytes < server.DiskBytes / 20))
        {
            string free = (server.DiskFreeBytes / (double)Gigabyte).ToString("0.0", CultureInfo.InvariantCulture);
            string message = $"{server.Node} has {free} GB free for its data directory; its writes will fail when the disk is full";
            diagnosis.Critical("disks", message, "df -h");
        }

        TimeSpan ahead = TimeSpan.FromTicks(server.ClockAheadNs / TimeSpan.NanosecondsPerTick);
        if (ahead.Duration() > s_clockTolerance)
        {
            string side = ahead > TimeSpan.Zero ? "ahead of" : "behind";
            diagnosis.Warn(
                "clocks", $"the clock of {server.Node} is {GoDuration.Format(ahead.Duration())} {side} the queried server",
                "timedatectl set-ntp true");
        }

        if (server.BackupError.Length > 0)
        {
            string message = $"scheduled snapshots are failing on {server.Node} ({server.BackupError}). Save manually until this is fixed";
            diagnosis.Critical("backups", message, "consul-fast snapshot save backup.snap");
        }

        if (server.AuthorityDown)
        {
            diagnosis.Critical(
                "certificates",
                $"the Connect CA is not initialized and cannot issue service certificates; check the logs on {server.Node}",
                "consul-fast connect ca set-config -config-file=FILE");
        }

        if (server.CertificateEnd > 0) LookAtCertificate(server.Node, DateTimeOffset.FromUnixTimeSeconds(server.CertificateEnd), diagnosis);
    }

    /// <summary>Reports an expired or soon-to-expire certificate. Used for both the servers and the queried agent.</summary>
    public static void LookAtCertificate(string node, DateTimeOffset end, Diagnosis diagnosis)
    {
        TimeSpan left = end - DateTimeOffset.UtcNow;
        if (left > s_certificateTime) return;
        string when = end.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        const string Remedy = "consul-fast tls cert renew CERTIFICATE";
        if (left <= TimeSpan.Zero) diagnosis.Critical("certificates", $"the certificate of {node} expired at {when}", Remedy);
        else diagnosis.Warn("certificates", $"the certificate of {node} expires at {when}", Remedy);
    }

    private static Server Read(JsonElement item)
    {
        JsonElement report = item.Field("Report");
        return new Server(
            item.Text("ID"), item.Text("Node"), item.Text("Address"), item.Text("Status"), item.Flag("InRaft"), item.Flag("Voter"),
            item.Flag("Answers"), item.Text("Error"), Signed(item, "ClockAhead"), report.Text("Version"), report.Text("Leader"),
            Signed(report, "DiskBytes"), Signed(report, "DiskFreeBytes"), Signed(report, "CertificateEnd"), report.Number("LastIndex"),
            report.Flag("GivenUp"), report.Text("FenceReason"), report.Flag("AuthorityDown"),
            report.Text("BackupError"));
    }

    private static long Signed(JsonElement element, string name) => (long)element.Field(name).Real();

    private sealed record Server(
        string Id, string Node, string Address, string Status, bool InRaft, bool Voter, bool Answers, string Error, long ClockAheadNs,
        string Version, string Leader, long DiskBytes, long DiskFreeBytes, long CertificateEnd,
        ulong LastIndex, bool GivenUp, string FenceReason, bool AuthorityDown, string BackupError);
}
