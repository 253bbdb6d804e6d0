using System.Net;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Backup;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Server.Restore;
using Consul.Fast.Daemon.Telemetry.Load.Core;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Recovery;

/// <summary>
/// Reports this server's status, and collects the same report from the datacenter's other servers in the Raft configuration or the LAN
/// pool. Works without a leader. Thread safe.
/// </summary>
internal sealed class ServerSurvey(
    IServerContext server, AgentConfig config, LocalPool lan, RpcPool pool, TlsSource tls, ClusterIdentity cluster,
    CertificateAuthority ca, ConfigEntryBootstrap bootstrap, StateLevelGate levels, SnapshotSchedule schedule)
{
    /// <summary>
    /// A server that does not reply within this timeout is treated as unreachable. It is short because a caller is waiting.
    /// </summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>The RPC protocol version that every server supports.</summary>
    private const int CallVersion = 2;

    private readonly WriteProbe? _disk = ServerStorage.IsOnDisk(config) ? new WriteProbe(config.Node.DataDir, server.Time) : null;

    public void AddTo(MethodTable table) => table
        .Serve(OperatorMethods.ServerReport, async _ => RpcResult<ServerReport>.Ok(await ReportAsync()))
        .Serve(OperatorMethods.Servers, async request =>
            RpcResult<IReadOnlyList<ServerCondition>>.Ok(await QueryAsync(request.Token, request.Cancellation)));

    /// <summary>Queries all servers and returns them sorted by name, including live servers that a recovery abandoned.</summary>
    public async Task<IReadOnlyList<ServerCondition>> QueryAsync(string token, CancellationToken cancellation)
    {
        using var deadline = new TimeoutSource(s_timeout, server.Time, cancellation);
        (ServerCondition Known, RpcServerAddress? Address)[] servers = Find();
        ServerCondition[] found = await Task.WhenAll(servers.Select(each =>
            FindNewOwner(each.Known, servers.Select(static other => other.Known)) is { } owner
                ? Task.FromResult(each.Known with { Error = $"its address now belongs to {owner.Node}" })
                : QueryAsync(each.Known, each.Address, token, deadline.Token)));
        // The replies may reveal a recovery that this server or the replying servers did not know about.
        foreach (ServerCondition each in found) cluster.Known.Observe(each.Report.Cluster);
        return
        [
            .. found.Select(each => each with { Report = each.Report with { GivenUp = IsAbandoned(each.Report) } })
                .Concat(FindAbandoned().ExceptBy(found.Select(static each => each.Id), static each => each.Id))
                .OrderBy(static each => each.Node, StringComparer.Ordinal).ThenBy(static each => each.Id, StringComparer.Ordinal),
        ];
    }

    /// <summary>Returns the live servers of the LAN pool, including servers hidden as members of another cluster.</summary>
    public IEnumerable<ServerTags> LiveServers()
    {
        foreach (Member member in lan.AllMembers.Servers)
        {
            if (member.Status == MemberStatus.Alive && ServerTags.TryRead(member, out ServerTags tags)) yield return tags;
        }
    }

    /// <summary>Sends an RPC to one server. Returns the transport or server error, or null on success.</summary>
    public async Task<string?> CallAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, ServerCondition target, TRequest request, CancellationToken cancellation)
    {
        if (GetAddress(target.Node, target.Address) is not { } address) return $"{target.Address} is not a valid address";
        RpcResponse<RpcResult<TReply>> response = await pool.CallAsync(address, method.Call, request, cancellation);
        return response.Error ?? response.Value.Error;
    }

    /// <summary>
    /// Returns the live server that has taken another server's address. Its reply must not count for both. This server owns its address
    /// even while gossip still lists the former owner as alive.
    /// </summary>
    private ServerCondition? FindNewOwner(ServerCondition known, IEnumerable<ServerCondition> servers) =>
        servers.FirstOrDefault(other => other.Id != known.Id && other.Address == known.Address
            && (other.Id == config.Node.Id || (other.Status == "alive" && known.Status != "alive")));

    private bool IsAbandoned(ServerReport report) => report.GivenUp || cluster.Known.IsSuperseded(report.Cluster);

    /// <summary>These servers are not queried, because their ACLs are outdated.</summary>
    private IEnumerable<ServerCondition> FindAbandoned() => LiveServers()
        .Where(tags => ClusterId.Supersedes(cluster.Id, tags.Cluster))
        .Select(static tags => new ServerCondition
        {
            Id = tags.Id,
            Node = tags.ShortName,
            Address = tags.Address.ToString(),
            Status = GetStatus(MemberStatus.Alive),
            Error = "abandoned by \"operator raft recover\"",
            Report = new ServerReport { Cluster = tags.Cluster, GivenUp = true },
        });

    private (ServerCondition Known, RpcServerAddress? Address)[] Find()
    {
        var found = new Dictionary<string, (ServerCondition Known, RpcServerAddress? Address)>(StringComparer.Ordinal);
        foreach (RaftServer member in server.Consensus.Configuration.Configuration.Servers)
        {
            string node = server.FindServer(member.Id)?.Node ?? "";
            var known = new ServerCondition
            {
                Id = member.Id,
                Node = node,
                Address = member.Address,
                Status = "none",
                InRaft = true,
                Voter = member.Suffrage == Suffrage.Voter,
            };
            found[member.Id] = (known, GetAddress(node, member.Address));
        }

        foreach (Member member in lan.Members.Servers)
        {
            if (!ServerTags.TryRead(member, out ServerTags tags) || tags.Id.Length == 0) continue;
            bool isNew = !found.TryGetValue(tags.Id, out (ServerCondition Known, RpcServerAddress? Address) each);
            // Skip servers that left. If two members share an ID, as after a rename, prefer the alive member.
            if (isNew ? member.Status == MemberStatus.Left : each.Known.Status == "alive") continue;
            ServerCondition known = each.Known ?? new ServerCondition { Id = tags.Id };
            known = known with { Node = tags.ShortName, Address = tags.Address.ToString(), Status = GetStatus(member.Status) };
            known = known with { BootstrapExpect = tags.Expect, ReadReplica = tags.ReadReplica };
            known = known with { MaxStateLevel = tags.Level, StateLevelCap = tags.LevelCap };
            found[tags.Id] = (known, tags.RpcAddress);
        }

        return [.. found.Values];
    }

    private async Task<ServerCondition> QueryAsync(
        ServerCondition known, RpcServerAddress? address, string token, CancellationToken deadline)
    {
        if (known.Id == config.Node.Id)
            return known with { Answers = true, Unproven = server.Consensus.Status.IsUnproven, Report = await ReportAsync() };
        if (address is null) return known with { Error = $"{known.Address} is not a valid address" };
        ServerCondition found = await FetchReportAsync(known, address, token, deadline);
        if (!found.Answers) return found;
        // A server without data cannot resolve the token, and this RPC needs none.
        RpcResponse<RpcResult<RaftStats>> stats = await pool.CallAsync(address, StatusMethods.RaftStats.Call, default, deadline);
        return found with { Unproven = stats.IsSuccess && stats.Value.Value.Unproven };
    }

    private async Task<ServerCondition> FetchReportAsync(
        ServerCondition known, RpcServerAddress address, string token, CancellationToken deadline)
    {
        var request = new DcSpecificRequest { Datacenter = config.Node.Datacenter, Token = token };
        DateTimeOffset startedAt = server.Time.GetUtcNow();
        RpcResponse<RpcResult<ServerReport>> response =
            await pool.CallAsync(address, OperatorMethods.ServerReport.Call, request, deadline);
        if (response.Error is { } error)
        {
            string reason = deadline.IsCancellationRequested ? "no reply within 3 seconds" : GetReason(error);
            return known with { Answers = response.Outcome == RpcOutcome.Rejected, Error = reason };
        }

        if (response.Value.Error is { } rejection) return known with { Answers = true, Error = rejection };
        ServerReport report = response.Value.Value;
        return known with { Answers = true, Report = report, ClockAheadNs = Ahead(report.ClockNs, startedAt, server.Time.GetUtcNow()) };
    }

    /// <summary>Strips the wrapping context from a dial error, because the address is displayed next to it.</summary>
    private static string GetReason(string error)
    {
        const string Connecting = "connect: ";
        int at = error.LastIndexOf(Connecting, StringComparison.Ordinal);
        return at < 0 ? error : error[(at + Connecting.Length)..];
    }

    /// <summary>Returns how far the remote clock is ahead, or zero if the round-trip time can explain the difference.</summary>
    private static long Ahead(long clock, DateTimeOffset startedAt, DateTimeOffset repliedAt)
    {
        long earliest = Nanoseconds(startedAt), latest = Nanoseconds(repliedAt);
        return clock < earliest ? clock - earliest : clock > latest ? clock - latest : 0;
    }

    private async Task<ServerReport> ReportAsync()
    {
        string? diskError = _disk is null ? null : await _disk.FindErrorAsync();
        RaftStatus status = server.Consensus.Status;
        bool isCaUninitialized = server.Acl.HasMesh && server.ConsistentReadReady && await ca.ActiveAsync() is null;
        CaHealth caHealth = server.ConsistentReadReady ? ca.GetHealth() : default;
        (long size, long free) = DiskSpace.Measure(config.Node.DevMode ? "" : config.Node.DataDir);
        return new ServerReport
        {
            Version = ConsulVersion.Product,
            ClockNs = Nanoseconds(server.Time.GetUtcNow()),
            DiskBytes = size,
            DiskFreeBytes = free,
            DiskError = diskError ?? "",
            DataMissing = ServerStorage.IsMissing(config),
            CertificateEnd = tls.Certificate is { } own ? new DateTimeOffset(own.NotAfter).ToUnixTimeSeconds() : 0,
            Leader = status.LeaderAddress,
            LastContact = ServerStats.LastContact(status, server.Time),
            LastIndex = status.LastLogIndex,
            LastTerm = status.LastLogTerm,
            Cluster = cluster.Id,
            GivenUp = cluster.IsAbandoned,
            FenceReason = server.FenceReason ?? "",
            AuthorityDown = isCaUninitialized || caHealth.Error is not null,
            CaError = caHealth.Error ?? "",
            CaWarning = caHealth.Warning ?? "",
            SkippedIntentions = server.ConsistentReadReady ? [.. bootstrap.DescribeSkippedIntentions()] : null,
            BackupError = schedule.Failure,
            BackupsDisabled = !schedule.IsEnabled,
            BackupsFresh = schedule.IsFresh,
            RestoreIgnored = IgnoredRestore.Applies(server),
            StateLevel = levels.Level,
            IgnoresIdempotencyKeys = levels.IgnoresKeys,
            RaftMultiplier = config.Raft.Multiplier,
            KvStoreBytes = server.KvQuota.Measure(server.Store.Current),
            KvHistoryBytes = KvStoreSize.MeasureHistory(server.Store.Current),
            KvStoreLimitBytes = server.KvQuota.Limit,
            Load = server.Load?.Read(LoadPeriod.Minute),
            RecentLoad = server.Load?.Read(LoadPeriod.Recent),
        };
    }

    private RpcServerAddress? GetAddress(string node, string address) =>
        IPEndPoint.TryParse(address, out IPEndPoint? endPoint)
            ? new RpcServerAddress(config.Node.Datacenter, node, endPoint, CallVersion) : null;

    private static long Nanoseconds(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    private static string GetStatus(MemberStatus status) => status switch
    {
        MemberStatus.Alive or MemberStatus.Leaving => "alive",
        MemberStatus.Left => "left",
        MemberStatus.Failed => "failed",
        _ => "none",
    };
}
