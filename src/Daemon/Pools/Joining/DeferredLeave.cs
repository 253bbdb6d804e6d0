using System.Net;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// A client agent that stops for a restart does not leave its cluster. If it returns with another identity, or with a join list that leads
/// to another cluster, it leaves before it starts. Otherwise the old cluster would retain its services, and the agent could merge that
/// cluster with its new one. If the agent stays with a changed join list, <see cref="JoinGate"/> prevents that merge. Thread safe.
/// </summary>
/// <remarks>
/// While a leave is deferred, the file's lines are the node ID and the <see cref="ComputeFingerprint">fingerprint</see>. Until a changed
/// join list is confirmed, its state replaces the fingerprint, so that every start checks the list again. After a crash, only
/// <see cref="LastKnownServers"/> shows a changed list. Consul writes no file, so without one, the identity is also compared with the
/// member that the pool knows.
/// </remarks>
internal sealed class DeferredLeave(AgentConfig config, TimeProvider time, ILogger logger)
{
    private const string None = "none";
    private const string Unconfirmed = "unconfirmed";

    private readonly Lock _gate = new();
    private readonly LineFile _file = new(
        PoolOptions.FilePath(config, "deferred-leave"),
        (file, ex) => PoolLog.DeferredLeaveNotSaved(logger, file, GoErrors.Reason(ex, file)));

    private volatile bool _hasUnconfirmedList;
    private bool _isRecorded;

    /// <inheritdoc cref="LineFile.Flushed"/>
    public Task Flushed => _file.Flushed;

    /// <summary>Whether the join list has changed, and no join has shown yet that it leads to the agent's own cluster.</summary>
    public bool HasUnconfirmedList => _hasUnconfirmedList;

    /// <summary>Whether the agent has found its cluster before the start, and has stayed in it despite a changed join list.</summary>
    public bool HasStayed { get; private set; }

    private bool IsLeavingClient => !config.Server.Enabled && config.Node.LeaveOnTerminate;

    /// <summary>The state of a join list that has led to another cluster. It applies only while the settings stay the same.</summary>
    private string LeadsElsewhere => $"other-cluster {ComputeFingerprint(config)}";

    /// <summary>Returns the settings that determine which member an agent is.</summary>
    public static string[] GetIdentity(AgentConfig config) =>
    [
        config.Node.Name, config.Node.Id, config.Node.Datacenter, config.Node.DataDir, config.Server.Enabled ? "server" : "client",
        config.Addresses.SerfLanAdvertise.ToString(),
    ];

    /// <summary>Records that the agent stops for a restart. Does not wait for the disk.</summary>
    public void Record()
    {
        lock (_gate)
        {
            _isRecorded = IsLeavingClient;
            if (_isRecorded && !_hasUnconfirmedList) _file.Save([config.Node.Id, ComputeFingerprint(config)]);
        }
    }

    /// <summary>Leaves the previous run's pool if the changed settings require it. Call before the LAN pool starts.</summary>
    /// <param name="self">The member that the agent is about to be.</param>
    /// <param name="discovery">Null to skip cloud auto-join entries.</param>
    public async Task CompleteAsync(FormerPool pool, Member self, LastKnownServers lastServers, IServerDiscovery? discovery)
    {
        string[] lines = _file.Read();
        bool isRecorded = lines.Length == 2;
        if (!isRecorded && !IsLeavingClient) return;
        bool mayHaveNewList = isRecorded ? lines[1] != ComputeFingerprint(config) : lastServers.HasNewJoinList;
        if (lines is [None] && !mayHaveNewList) return;
        if ((mayHaveNewList || !isRecorded) && await pool.ReadMembersAsync() is { Count: > 0 } members)
        {
            var cluster = new RememberedCluster(lastServers.Cluster, members, []);
            var probe = new ClusterProbe(pool, cluster, time);
            string[] list = mayHaveNewList ? ListProbedEntries() : [];
            (PoolListing? target, IPEndPoint[] listed) = await probe.FollowListAsync(list, new JoinAddresses(() => self.Port), discovery);
            // A list that does not respond is judged by what an earlier run has found there, or by the servers that it names.
            PoolKind? found = target is not null ? cluster.Classify(target.Members)
                : isRecorded && lines[1] == LeadsElsewhere ? PoolKind.Other : null;
            string id = isRecorded ? lines[0] : config.Node.Id;
            // Only a pool that still lists this agent can declare it failed meanwhile. A former member may run alone by now.
            bool KeepsAgent(PoolListing listing) =>
                found is null && MayNameOwnServer(listed, listing, lastServers) && listing.Members.Any(member => member.Tag("id") == id);
            PoolListing? own = target is not null && target.Members.Any(cluster.IsOwnServer)
                ? target : await probe.FindOwnPoolAsync(lastServers.Addresses, KeepsAgent, CancellationToken.None);
            PoolKind kind = found
                ?? (own is not null && MayNameOwnServer(listed, own, lastServers) ? PoolKind.SameHosts : PoolKind.NoServer);
            var situation = new JoinSituation(
                JoinSource.List, IsStarting: true, HasChangedList: list.Length > 0, own is not null && cluster.IsFromOwnServer(own));
            bool moves = JoinRule.Decide(kind, situation) == JoinDecision.Move;
            bool isSameMember = await LeaveIfChangedAsync(pool, own, self, id, moves);
            _hasUnconfirmedList = isSameMember && situation.HasChangedList;
            HasStayed = _hasUnconfirmedList && !moves;
        }

        _file.Save(_hasUnconfirmedList ? [config.Node.Id, Unconfirmed] : [None]);
    }

    /// <summary>Records that the join list has led to the agent's cluster. Does not wait for the disk.</summary>
    public void ConfirmList()
    {
        lock (_gate)
        {
            if (!_hasUnconfirmedList) return;
            _hasUnconfirmedList = false;
            _file.Save(_isRecorded ? [config.Node.Id, ComputeFingerprint(config)] : [None]);
        }
    }

    /// <summary>Records that an unconfirmed join list leads only to another cluster, to which the next start moves.</summary>
    public void RecordOtherCluster()
    {
        lock (_gate)
        {
            if (_hasUnconfirmedList) _file.Save([config.Node.Id, LeadsElsewhere]);
        }
    }

    /// <summary>Hashes the settings that determine which member of which cluster an agent is.</summary>
    /// <remarks>Releases must agree on the result, or every client would count as changed during the upgrade.</remarks>
    private static string ComputeFingerprint(AgentConfig config)
    {
        string[] settings = [.. GetIdentity(config), .. config.Join.RetryLan.Union(config.Join.StartLan).Order(StringComparer.Ordinal)];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', settings))));
    }

    /// <summary>A listing omits servers that failed long ago, and Consul's servers are not persisted, so none may be known.</summary>
    private static bool MayNameOwnServer(IPEndPoint[] listed, PoolListing own, LastKnownServers lastServers)
    {
        IEnumerable<Member> members = own.Members.Where(static member => member.IsServer && member.Status != MemberStatus.Left);
        IPEndPoint[] servers = [.. members.Select(RememberedCluster.GetAddress), .. lastServers.Addresses];
        return servers.Length == 0 || servers.Intersect(listed).Any();
    }

    /// <summary>Finds the member that the agent was. A listing omits members that failed long ago, so the default is itself.</summary>
    private static Member FindFormer(IReadOnlyList<Member> members, string id, Member self) => members
        .Where(member => member.Status != MemberStatus.Left && (member.Name == self.Name || member.Tag("id") == id))
        .OrderByDescending(member => (member.Tag("id") == id, member.Name == self.Name)).FirstOrDefault(self);

    private static bool HaveSameIdentity(Member former, Member self) =>
        former.Name == self.Name && former.Address.Equals(self.Address) && former.Port == self.Port && former.Tag("dc") == self.Tag("dc");

    /// <summary>Leaves if the agent moves or is another member now. The pool's other members would otherwise pull the agent back.</summary>
    /// <param name="own">The previous run's pool; null if it is unreachable.</param>
    /// <param name="id">The previous run's node ID, or the current one if none was recorded.</param>
    /// <returns>Whether the agent is the same member as before.</returns>
    private async Task<bool> LeaveIfChangedAsync(FormerPool pool, PoolListing? own, Member self, string id, bool moves)
    {
        Member former = FindFormer(own?.Members ?? [], id, self);
        // Only a client records a node ID, so a server that finds one has changed its role.
        bool isSameMember = HaveSameIdentity(former, self) && id == config.Node.Id && !config.Server.Enabled
            && own?.Members.Any(member => member.Tag("dc") == config.Node.Datacenter) != false;
        if (isSameMember && !moves) return true;
        PoolLog.LeavingAfterChange(logger);
        // An unreachable cluster is not notified, so it ends no session. The agent only drops the members in its snapshot.
        if (own is null || !await pool.AnnounceLeaveAsync(former, own.Source)) PoolLog.LeaveNotAnnounced(logger);
        await pool.RecordLeaveAsync(forgetsMembers: moves && isSameMember);
        return isSameMember;
    }

    private string[] ListProbedEntries() =>
        [.. config.Join.RetryLan.Union(config.Join.StartLan.Where(static address => !Secrets.HasJoinSettings(address)))];
}
