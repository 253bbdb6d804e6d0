using Consul.Fast.Daemon.Server.Admission;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>A server's leader loop, with the components that manage the cluster's membership and session TTLs.</summary>
internal sealed record ServerLeadership(
    LeaderLoop Loop, SessionTimers Sessions, ClusterIdAssigner ClusterId, ServerAutopilot Autopilot, ClusterGuard Guard,
    AbsenceGuard Absence)
{
    /// <param name="routines">The subsystems' leader routines, which start after the cluster ID is assigned and before autopilot.</param>
    public static ServerLeadership Create(RpcContext rpc, IReadOnlyList<ILeaderRoutine> routines)
    {
        (ServerContext server, CommandProposer commands) = (rpc.Server, rpc.Commands);
        (ServerDependencies agent, ServerRaft raft, ILogger logger) = (server.Agent, server.Raft, server.Logger);
        var history = new MemberHistory(ServerStorage.FilePath(agent.Config, "member-history"), raft.Storage.IsEmpty, logger);
        var absence = new AbsenceGuard(server);
        var admission = new ServerAdmission(raft.Node, agent.Lan, history, server.Network.Probe, raft.Fence, server.Time)
        {
            IsRetired = absence.IsRetired,
            IsRestored = () => server.Store.Current.LastRestoreIndex(watches: null) > 0,
        };
        var autopilot = new ServerAutopilot(
            agent.Config, raft.Node, agent.Lan, agent.Wan, server.Store, commands, server.Network.Probe, admission, server.Time,
            server.Metrics, agent.Loggers);
        var sessions = new SessionTimers(server.Store, commands, agent.Timers, logger, server.Metrics);
        var clusterId = new ClusterIdAssigner(
            server.Store, commands, agent.Cluster, () => raft.Node.Status.CompleteAt is not null, server.Time, logger);
        var grace = new RestoreGrace(server.Store, commands, raft.Node, server.Time);
        var members = new MemberReconciler(
            agent.Lan, server.Store, commands, server.Datacenter, logger, server.Metrics, autopilot.Membership, server.Network.Servers,
            grace)
        {
            ApiVersion = agent.Config.ApiVersion,
            NodeSpellings = server.NodeSpellings,
        };
        var expiryGrace = new ExpiryGrace(server, () => server.Network.Servers.All, server.Network.Probe.GetStatsAsync);
        var expirer = new KeyExpirer(server, commands, logger, expiryGrace.WaitAsync);
        var resultClock = new ResultClockStarter(commands.Envelopes);
        var pruner = new KvHistoryPruner(server, commands, logger);
        var gateways = new GatewayStatusWriter(server, commands, logger);
        var marker = new RestoreMarker(server.Store, commands);
        var older = new OlderServerTracker(server.Levels, server.Time, logger);
        var level = new InitialLevelRaiser(
            raft.Node, server.Store, server.Levels, server.Network.Servers, agent.Config.Server.InitialStateLevel, server.Time, logger);
        var tombstones = new TombstoneReaper(server.Store, commands, server.Time, logger, server.Metrics) { Quota = server.KvQuota };
        var loop = new LeaderLoop(
            raft.Node, sessions, tombstones, members, server.Time, logger, server.Metrics,
            [older, level, marker, clusterId, grace, resultClock, expirer, pruner, .. routines, gateways, autopilot.Loop],
            server.Readiness);
        var guard = new ClusterGuard(
            raft.Node, history, admission, raft.Peers, raft.Fence, member => loop.OnMemberChanged(member, isReap: false), server.Time,
            logger);
        return new ServerLeadership(loop, sessions, clusterId, autopilot, guard, absence);
    }
}
