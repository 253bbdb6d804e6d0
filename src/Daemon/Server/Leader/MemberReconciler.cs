using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Reconciles the catalog with the LAN pool. Alive members are registered with a passing <c>serfHealth</c> check, failed members are marked
/// critical, and members that left or are unknown to the pool are deregistered. For servers, the Raft configuration is changed before the
/// catalog. Used only by the leader loop.
/// </summary>
/// <param name="raft">Keeps the Raft configuration in sync as well. Null for a standalone server.</param>
/// <param name="servers">Used to detect that a departed server's ID is in use under another name.</param>
/// <param name="grace">Protects the nodes of a restored snapshot whose agents have not joined yet.</param>
internal sealed class MemberReconciler(
    IMembership membership,
    StateStore store,
    CommandProposer commands,
    string datacenter,
    ILogger logger,
    IMetrics? metrics = null,
    IServerMembership? raft = null,
    ServerLookup? servers = null,
    RestoreGrace? grace = null)
{
    public const string SerfCheckId = "serfHealth";
    private const string ServerServiceId = "consul";
    private const string RaftVersionKey = "raft_version";
    private const string SerfCheckName = "Serf Health Status";
    private const string AliveOutput = "Agent alive and reachable";
    private const string FailedOutput = "Agent not live or unreachable";

    private readonly IMetrics _metrics = metrics ?? NoMetrics.Instance;

    public ApiVersion ApiVersion { get; init; } = ApiVersion.V110;

    public NodeSpellings NodeSpellings { get; init; } = new(store);

    /// <summary>Reconciles all members, and deregisters catalog nodes that are no longer in the pool.</summary>
    /// <param name="leadership">Cancels the reconciliation between members.</param>
    public async Task ReconcileAsync(CancellationToken leadership = default)
    {
        if (grace is not null && await grace.ExpireAsync() is { } error) ServerLog.ReconcileFailed(logger, membership.Local.Name, error);
        foreach (string node in grace?.FindOldServers() ?? []) await DeleteNodeAsync(node, "replaced");
        if (grace is not { IsActive: true } && MayHaveMissedJoin()) await membership.RefreshAsync();
        IEnumerable<ChangedMember> all = membership.Members.Select(static member => new ChangedMember(member, IsReap: false));
        await ReconcileAsync(all, mayBeStale: true, leadership);
        if (grace is not { IsActive: true } && raft is not { IsPoolSplit: true }) await DeregisterUnknownAsync(leadership);
    }

    /// <summary>
    /// Reconciles some members with the catalog. Clients are reconciled concurrently. A server is reconciled alone, because it may change
    /// the Raft configuration.
    /// </summary>
    /// <param name="leadership">Cancels the reconciliation between members.</param>
    public Task ReconcileAsync(IEnumerable<ChangedMember> changes, CancellationToken leadership = default) =>
        ReconcileAsync(changes, mayBeStale: false, leadership);

    /// <param name="mayBeStale">Whether the members' statuses may date from a time when this server was cut off.</param>
    private async Task ReconcileAsync(IEnumerable<ChangedMember> changes, bool mayBeStale, CancellationToken leadership)
    {
        var updates = new NodeUpdates(leadership);
        var alive = new Lazy<ILookup<string, Member>>(GroupAliveMembers);
        foreach ((Member member, bool isReap) in changes)
        {
            if (member.IsServer) await updates.WaitAsync();
            await updates.StartAsync(member.Name, member.Tag("id"), () => ReconcileMemberAsync(member, isReap, mayBeStale, alive));
            if (member.IsServer) await updates.WaitAsync();
        }

        await updates.WaitAsync();
    }

    /// <summary>Groups the alive members by catalog node. Unlike the catalog, the pool distinguishes the case of names.</summary>
    private ILookup<string, Member> GroupAliveMembers() => membership.Members
        .Where(static member => member.Status == MemberStatus.Alive)
        .ToLookup(static member => member.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns whether a healthy node is not a member here. It may have joined while this server was cut off.</summary>
    private bool MayHaveMissedJoin()
    {
        var present = membership.Members.Where(static member => member.Status != MemberStatus.Left)
            .Select(static member => member.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return store.Current.ChecksInState(CheckStatus.Passing, null).Value
            .Any(check => check.CheckId == SerfCheckId && !present.Contains(check.Node));
    }

    /// <summary>Deregisters the nodes of agents that are not in the pool. Autopilot removes such servers from Raft.</summary>
    private async Task DeregisterUnknownAsync(CancellationToken leadership)
    {
        ClusterState state = store.Current;
        var known = membership.Members.Select(static member => member.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var updates = new NodeUpdates(leadership);
        foreach (HealthCheck check in state.ChecksInState(CheckStatus.Any, null).Value)
        {
            if (check.CheckId == SerfCheckId && !known.Contains(check.Node))
                await updates.StartAsync(check.Node, id: "", () => DeregisterAsync(check.Node, null, "reaped", keepsNode: false));
        }

        await updates.WaitAsync();
    }

    /// <param name="alive">Scans all members, so a batch of changes shares it, and only a member that is gone needs it.</param>
    private async ValueTask ReconcileMemberAsync(Member member, bool isReap, bool mayBeStale, Lazy<ILookup<string, Member>> alive)
    {
        ServerTags? server = ServerTags.TryRead(member, out ServerTags tags) ? tags : null;
        if (!ShouldHandle(member, server)) return;
        long start = Stopwatch.GetTimestamp();
        // An agent that has returned with its name in another case is a new member, but has the same node.
        bool hasSuccessor = (isReap || member.Status != MemberStatus.Alive)
            && alive.Value[member.Name].Any(other => other.Name != member.Name);
        if (isReap) await DeregisterAsync(member.Name, server, "reaped", hasSuccessor);
        else if (member.Status == MemberStatus.Alive) await AddAsync(member, server);
        else if (member.Status == MemberStatus.Failed && !hasSuccessor) await RegisterFailedAsync(member, mayBeStale);
        else if (member.Status == MemberStatus.Left) await DeregisterAsync(member.Name, server, "left", hasSuccessor);
        _metrics.MeasureSince("leader.reconcileMember", start);
    }

    private async ValueTask AddAsync(Member member, ServerTags? server)
    {
        // Registering a clone would rename the original's node, which deletes its services and sessions.
        if (FindOriginal(member) is { } original)
            ServerLog.ReconcileFailed(logger, member.Name, $"it has the node ID of {original.Name}; delete node-id in its data directory");
        else if (server is not null && raft is not null && await raft.AddAsync(member, server) is { } error)
            ServerLog.ReconcileFailed(logger, member.Name, error);
        else await RegisterAliveAsync(member, server);
    }

    private Member? FindOriginal(Member member) =>
        member.Tag("id") is { Length: > 0 } id && store.Current.FindNodeById(id) is { } node && node.Name != member.Name
            ? membership.Members.FirstOrDefault(other => member.IsCloneOf(other) && NodeSpellings.IsSameNode(other.Name, node.Name))
            : null;

    private bool ShouldHandle(Member member, ServerTags? server) => member.Tag("dc") == datacenter &&
        (member.Tag("role") == "node" || server is { Segment: "" });

    private async ValueTask RegisterAliveAsync(Member member, ServerTags? server)
    {
        if (server is null) await DeleteServerServiceAsync(member.Name);
        ClusterState state = store.Current;
        NodeService? service = server is null ? null : ServerService(member, server);
        Node? node = state.FindNodeByName(member.Name);
        string address = member.Address.ToString();
        string id = member.Tag("id");
        bool isOther = node is { Id.Length: > 0 } && id.Length > 0 && !string.Equals(node.Id, id, StringComparison.OrdinalIgnoreCase);
        if (node is not null && !isOther && node.Address == address && HasStatus(state, member.Name, CheckStatus.Passing) &&
            (service is null || HasService(state, member.Name, service)))
        {
            return;
        }

        // The node has a new ID, as after a reinstall. The catalog reserves the name for the old ID until that node is marked critical.
        if (isOther && !HasStatus(state, member.Name, CheckStatus.Critical)) await RegisterDeadAsync(member.Name, node!.Id, node.Address);
        ServerLog.MemberJoined(logger, member.Name);
        await ProposeAsync(member.Name, new RegisterRequest
        {
            Datacenter = datacenter,
            Node = member.Name,
            Id = id,
            Address = address,
            // The agent may register concurrently, so avoid overwriting its node data with stale values.
            SkipNodeUpdate = node is null || (node.Address == address && node.Id == id),
            TaggedAddresses = node?.TaggedAddresses,
            NodeMeta = node is null ? CreateInitialMeta(member) : node.Meta,
            Locality = node?.Locality,
            Service = service,
            Check = SerfCheck(member.Name, CheckStatus.Passing, AliveOutput),
        });
    }

    /// <summary>Deregisters the <c>consul</c> service of a server that has become a client. Anti-entropy leaves that ID alone.</summary>
    private async ValueTask DeleteServerServiceAsync(string node)
    {
        if (store.Current.NodeService(node, ServerServiceId)?.Meta?.TryGetValue(RaftVersionKey, out _) != true) return;
        await ProposeAsync(node, new DeregisterRequest { Datacenter = datacenter, Node = node, ServiceId = ServerServiceId });
    }

    /// <summary>Returns the metadata that a new node has until its agent registers it.</summary>
    private SortedMap<string>? CreateInitialMeta(Member member) =>
        ApiVersion.AddsVersionToNodeMeta && BuildVersion.TryFind(member.Tag("build"), out string version)
            ? SortedMap<string>.Create([new(ConsulVersion.NodeMetaKey, version)]) : null;

    private async ValueTask RegisterFailedAsync(Member member, bool mayBeStale)
    {
        ClusterState state = store.Current;
        Node? node = state.FindNodeByName(member.Name);
        if (node is null)
        {
            ServerLog.FailureIgnored(logger, member.Name);
            return;
        }

        if (node.Address == member.Address.ToString() && HasStatus(state, member.Name, CheckStatus.Critical)) return;
        // Raft can elect a returning server before gossip has corrected its member list.
        if (mayBeStale && await membership.PingAsync(member)) return;
        await RegisterDeadAsync(member.Name, member.Tag("id"), member.Address.ToString());
        // A server whose leave intent was lost looks failed. It must leave Raft while it still runs, because the quorum may need it.
        if (member.IsServer && !mayBeStale && await membership.PingAsync(member)) await membership.RefreshAsync();
    }

    private ValueTask RegisterDeadAsync(string name, string id, string address)
    {
        ServerLog.MemberFailed(logger, name);
        return ProposeAsync(name, new RegisterRequest
        {
            Datacenter = datacenter,
            Node = name,
            Id = id,
            Address = address,
            SkipNodeUpdate = true,
            Check = SerfCheck(name, CheckStatus.Critical, FailedOutput),
        });
    }

    private async ValueTask DeregisterAsync(string node, ServerTags? server, string reason, bool keepsNode)
    {
        if (node == membership.Local.Name)
        {
            // The leader itself is leaving. The next leader deregisters it.
            ServerLog.SelfNotDeregistered(logger, node);
            return;
        }

        if (server is not null && raft is not null && !LivesOn(server) && await raft.RemoveAsync(node, server) is { } error)
        {
            ServerLog.ReconcileFailed(logger, node, error);
            return;
        }

        if (!keepsNode) await DeleteNodeAsync(node, reason);
    }

    private async ValueTask DeleteNodeAsync(string node, string reason)
    {
        if (store.Current.FindNodeByName(node) is null) return;
        ServerLog.MemberDeregistered(logger, node, reason);
        await ProposeAsync(node, new DeregisterRequest { Datacenter = datacenter, Node = node });
    }

    /// <summary>
    /// Returns whether the server was renamed. Raft identifies servers by ID, so a renamed server must stay in the configuration.
    /// </summary>
    private bool LivesOn(ServerTags server) => servers?.ById(server.Id) is { } known && known.Name != server.Name;

    private async ValueTask ProposeAsync<T>(string member, T request)
        where T : class, ICommandRequest
    {
        using WriteOrder.Turn turn = await commands.WaitForTurnAsync(request);
        ProposalResult result = await (request is RegisterRequest registration
            ? NodeSpellings.ProposeAsync(registration, commands) : commands.ProposeAsync(request));
        string? error = result.Error ?? (result.Value as ApplyError)?.Message;
        if (error is not null) ServerLog.ReconcileFailed(logger, member, error);
    }

    private static bool HasStatus(ClusterState state, string node, string status) =>
        state.NodeCheck(node, SerfCheckId) is { } check && check.Status == status;

    private static bool HasService(ClusterState state, string node, NodeService service) =>
        state.NodeService(node, service.Id) is { } stored && SortedMap<string>.Same(stored.Meta, service.Meta);

    private static NodeService ServerService(Member member, ServerTags server) => new()
    {
        Id = ServerServiceId,
        Service = ServerServiceId,
        Port = server.Address.Port,
        Weights = ServiceWeights.Default,
        Meta = SortedMap<string>.Create(
        [
            new("non_voter", Flag(member, "nonvoter")),
            new("read_replica", Flag(member, "read_replica")),
            new(RaftVersionKey, server.RaftVersion.ToString(CultureInfo.InvariantCulture)),
            new("serf_protocol_current", member.Protocol.Current.ToString(CultureInfo.InvariantCulture)),
            new("serf_protocol_min", member.Protocol.Min.ToString(CultureInfo.InvariantCulture)),
            new("serf_protocol_max", member.Protocol.Max.ToString(CultureInfo.InvariantCulture)),
            new("version", server.Build),
            .. member.Tags.Where(static tag => tag.Key is ServerTags.GrpcPortTag or ServerTags.GrpcTlsPortTag),
        ]),
    };

    private static string Flag(Member member, string tag) => member.Tag(tag) == "1" ? "true" : "false";

    private static HealthCheck SerfCheck(string node, string status, string output) => new()
    {
        Node = node,
        CheckId = SerfCheckId,
        Name = SerfCheckName,
        Status = status,
        Output = output,
    };
}
