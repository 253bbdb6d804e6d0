using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Daemon.Telemetry.Load.Core;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Load;

/// <summary>Reads this server's figures, and logs the bottlenecks that they show. Sends no RPC. Thread safe.</summary>
internal sealed class LoadMonitor(IServerContext server, MetricsRegistry metrics, ILogger logger)
{
    /// <summary>How often each kind of bottleneck is logged.</summary>
    private static readonly TimeSpan s_logInterval = TimeSpan.FromMinutes(5);

    private readonly Dictionary<BottleneckKind, LogThrottle> _throttles =
        Enum.GetValues<BottleneckKind>().ToDictionary(static kind => kind, _ => LogThrottle.OncePer(s_logInterval, server.Time));

    private string Id => server.Config.Node.Id;

    private IEnumerable<RaftServer> Others => server.Consensus.Configuration.Configuration.Servers.Where(each => each.Id != Id);

    public ServerLoad Read(LoadPeriod period) => LoadReader.Read(
        metrics, period, server.Consensus.Status.Role == RaftRole.Leader ? Others.Select(static each => each.Id) : null);

    public void LogBottlenecks()
    {
        ServerFigures[] servers =
        [
            new(Id, server.NodeName, IsVoter: true, Read(LoadPeriod.Minute)),
            .. Others.Select(each =>
                new ServerFigures(each.Id, server.FindServer(each.Id)?.Node ?? each.Id, each.Suffrage == Suffrage.Voter, Load: null)),
        ];
        foreach (IGrouping<BottleneckKind, Bottleneck> kind in BottleneckRules.Find(servers).GroupBy(static each => each.Kind))
        {
            if (!_throttles[kind.Key].ShouldLog()) continue;
            foreach (Bottleneck bottleneck in kind) LoadLog.BottleneckFound(logger, bottleneck.Cause, bottleneck.Remedy);
        }
    }
}
