using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server.Admission;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>Creates and wires up a server's autopilot components.</summary>
internal sealed class ServerAutopilot : IDisposable
{
    /// <param name="wan">The WAN pool, or null if there is none.</param>
    public ServerAutopilot(
        AgentConfig config,
        IConsensus consensus,
        IGossipPool lan,
        IGossipPool? wan,
        StateStore store,
        CommandProposer commands,
        IServerProbe probe,
        ServerAdmission admission,
        TimeProvider time,
        IMetrics metrics,
        ILoggerFactory loggers)
    {
        ILogger server = loggers.CreateLogger("agent.server");
        ILogger autopilot = loggers.CreateLogger("agent.server.autopilot");
        var pool = new PoolServers(lan, store);
        var policies = new AutopilotPolicies(store, commands, AutopilotPolicies.Initial(config.Autopilot), autopilot);
        Membership = new ServerMembership(
            consensus, pool, policies, candidate => admission.AdmitAsync(candidate),
            name => ForceLeave.AnnounceAsync(lan, wan, config.Node.Datacenter, name, prune: false), server, autopilot, commands.Levels);
        Loop = new AutopilotLoop(
            consensus, pool, policies, new ServerStatsFetcher(probe.GetStatsAsync, time, server), Membership,
            AutopilotIntervals.Create(config),
            time, metrics, autopilot);
        Loop.ReportUnknown();
    }

    public AutopilotLoop Loop { get; }

    public ServerMembership Membership { get; }

    public void Dispose() => Membership.Dispose();
}
