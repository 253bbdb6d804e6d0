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
/// cluster with its new one. If the agent stays with a changed join list, <see cref="Guard"/> prevents that merge. Thread safe.
/// </summary>
/// <remarks>
/// While a leave is deferred, the file's lines are the node ID and the <see cref="ComputeFingerprint">fingerprint</see>. Until a changed
/// join list is confirmed, its state replaces the fingerprint, so that every start checks the list again. Release 0.2.0 wrote no file, so
/// without one, the settings are compared with <see cref="LastKnownServers"/> and with the member that the pool knows.
/// </remarks>
internal sealed class DeferredLeave(AgentConfig config, TimeProvider time, ILogger logger)
{
    private const string None = "none";
    private const string Unconfirmed = "unconfirmed";

    /// <summary>Delays the start, and gossip declares a stopped agent failed after about five seconds.</summary>
    private static readonly TimeSpan s_startProbeTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan s_joinProbeTimeout = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly LineFile _file = new(
        PoolOptions.FilePath(config, "deferred-leave"),
        (file, ex) => PoolLog.DeferredLeaveNotSaved(logger, file, GoErrors.Reason(ex, file)));

    /// <summary>The cluster in which the agent has stayed, until a join through its changed list has reached that cluster.</summary>
    private volatile FormerCluster? _retained;
    private bool _isRecorded;

    /// <inheritdoc cref="LineFile.Flushed"/>
    public Task Flushed => _file.Flushed;

    /// <summary>Whether the join list has changed, and no join has shown yet that it leads to the agent's own cluster.</summary>
    public bool HasUnconfirmedList => _retained is not null;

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
            if (_isRecorded && _retained is null) _file.Save([config.Node.Id, ComputeFingerprint(config)]);
        }
    }

    /// <summary>Leaves the previous run's pool if the changed settings require it. Call before the LAN pool starts.</summary>
    /// <param name="pool">Null if there is no Serf snapshot.</param>
    /// <param name="self">The member that the agent is about to be.</param>
    /// <param name="discovery">Null to skip cloud auto-join entries.</param>
    public async Task CompleteAsync(FormerPool? pool, Member self, LastKnownServers lastServers, IServerDiscovery? discovery)
    {
        string[] lines = _file.Read();
        if (lines is [None] || (lines is [] && !IsLeavingClient)) return;
        bool mayHaveChanged = lines is not [_, string fingerprint] || fingerprint != ComputeFingerprint(config);
        if (mayHaveChanged && pool is not null && await pool.ReadMembersAsync() is { Count: > 0 } members)
        {
            var cluster = new FormerCluster(pool, members, lastServers.Cluster, new JoinAddresses(() => self.Port), discovery, time);
            bool mayHaveNewList = lines.Length == 2 || lastServers.HasNewJoinList;
            bool hasLeft = await LeaveIfChangedAsync(pool, cluster, self, lines, mayHaveNewList);
            if (!hasLeft && mayHaveNewList && config.Join.RetryLan.Count + config.Join.StartLan.Count > 0) _retained = cluster;
        }

        _file.Save(_retained is null ? [None] : [config.Node.Id, Unconfirmed]);
    }

    /// <summary>Restricts the joins through an unconfirmed join list to the cluster in which the agent has stayed.</summary>
    /// <param name="confirms">Whether a successful join confirms the list, which lifts the restriction.</param>
    public JoinAttempt Guard(JoinAttempt join, bool confirms) => async (addresses, cancellation) =>
    {
        if (_retained is not { } cluster) return await join(addresses, cancellation);
        // Cloud auto-join has been expanded, and is not allowed in start_join.
        IEnumerable<string> plain = addresses.Where(static address => !Secrets.HasJoinSettings(address));
        if (await cluster.ProbeAsync(plain, s_joinProbeTimeout, cancellation) is not { } listing)
        {
            string list = string.Join(", ", addresses.Select(Secrets.RedactJoinAddress));
            return JoinOutcome.Failed($"the changed join list leads to no live server: {list}");
        }

        if (cluster.IsOther(listing))
        {
            _file.Save([config.Node.Id, LeadsElsewhere]);
            return JoinOutcome.Failed($"{listing.Source} belongs to another cluster; restart this agent to move it there");
        }

        JoinOutcome outcome = await join([listing.Source.ToString()], cancellation);
        if (outcome.Error is null && confirms) Confirm();
        return outcome;
    };

    /// <summary>Hashes the settings that determine which member of which cluster an agent is.</summary>
    /// <remarks>Releases must agree on the result, or every client would count as changed during the upgrade.</remarks>
    private static string ComputeFingerprint(AgentConfig config)
    {
        string[] settings = [.. GetIdentity(config), .. config.Join.RetryLan.Union(config.Join.StartLan).Order(StringComparer.Ordinal)];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', settings))));
    }

    /// <summary>Finds the member that the agent was. A listing omits members that failed long ago, so the default is itself.</summary>
    private static Member FindFormer(IReadOnlyList<Member> members, string id, Member self) => members
        .Where(member => member.Status != MemberStatus.Left && (member.Name == self.Name || member.Tag("id") == id))
        .OrderByDescending(member => (member.Tag("id") == id, member.Name == self.Name)).FirstOrDefault(self);

    private static bool HaveSameIdentity(Member former, Member self) =>
        former.Name == self.Name && former.Address.Equals(self.Address) && former.Port == self.Port && former.Tag("dc") == self.Tag("dc");

    /// <returns>Whether the agent has left.</returns>
    private async Task<bool> LeaveIfChangedAsync(FormerPool pool, FormerCluster cluster, Member self, string[] lines, bool mayHaveNewList)
    {
        string id = lines is [string recorded, _] ? recorded : config.Node.Id;
        PoolListing? target = mayHaveNewList
            ? await cluster.ProbeAsync(ListProbedEntries(), s_startProbeTimeout, CancellationToken.None) : null;
        bool moves = target is null ? lines is [_, string state] && state == LeadsElsewhere : cluster.IsOther(target);
        PoolListing? listing = target is null || moves ? await cluster.ListAsync() : target;
        Member former = FindFormer(listing?.Members ?? [], id, self);
        // Only a client records a node ID, so a server that finds one has changed its role.
        bool isOtherMember = !HaveSameIdentity(former, self) || id != config.Node.Id || (lines.Length == 2 && config.Server.Enabled)
            || listing?.Members.Any(member => member.Tag("dc") == config.Node.Datacenter) == false;
        // An unreachable cluster is not notified, so it ends no session. The agent only drops the members in its snapshot.
        if (!moves && !isOtherMember && (listing is not null || !mayHaveNewList)) return false;
        PoolLog.LeavingAfterChange(logger);
        if (listing is null || !await pool.AnnounceLeaveAsync(former, listing.Source)) PoolLog.LeaveNotAnnounced(logger);
        await pool.RecordLeaveAsync();
        return true;
    }

    private IEnumerable<string> ListProbedEntries() =>
        config.Join.RetryLan.Union(config.Join.StartLan.Where(static address => !Secrets.HasJoinSettings(address)));

    private void Confirm()
    {
        lock (_gate)
        {
            _retained = null;
            _file.Save(_isRecorded ? [config.Node.Id, ComputeFingerprint(config)] : [None]);
        }
    }
}
