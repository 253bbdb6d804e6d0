using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>Observes the leader and the gossip pool of one datacenter of a demo.</summary>
internal sealed class DemoDatacenter(string name, IReadOnlyList<DemoAgent> agents)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(250);

    private volatile DemoAgent? _leader;

    public string Name => name;

    public IReadOnlyList<DemoAgent> Agents => agents;

    /// <summary>The result of the last query.</summary>
    public DemoAgent? Leader => _leader;

    public DemoAgent[] Servers { get; } = [.. agents.Where(static agent => agent.Node.IsServer)];

    /// <summary>Returns the server that reports itself as the leader, or null. Followers still name a leader that has died.</summary>
    public async Task<DemoAgent?> FindLeaderAsync(CancellationToken cancellation)
    {
        string?[] addresses = await Task.WhenAll(Servers.Select(server => server.QueryLeaderAsync(cancellation)));
        // A leader that is too busy to respond has not lost its leadership.
        return _leader = Servers.Where((server, i) => addresses[i] == server.Node.RpcAddress).FirstOrDefault()
            ?? Servers.Where((server, i) => server == _leader && server.IsRunning && addresses[i] is null).FirstOrDefault();
    }

    /// <summary>Reports elections, and members that fail or return, until it is canceled.</summary>
    public async Task MonitorAsync(Action<string> report, CancellationToken cancellation)
    {
        DemoAgent? reported = _leader;
        HashSet<string> absent = [];
        while (true)
        {
            await Task.Delay(s_pollInterval, cancellation);
            DemoAgent? leader = await FindLeaderAsync(cancellation);
            if (leader != reported) report(leader is null ? $"{name} has no leader" : $"{name} has elected {leader.Name}");
            reported = leader;
            if ((leader ?? agents.FirstOrDefault(static agent => agent.IsRunning)) is not { } observer) continue;
            ClusterMember[]? members = await observer.QueryAsync("/v1/agent/members", null, ClusterMember.ReadAll, cancellation);
            foreach (ClusterMember member in members ?? [])
            {
                bool hasChanged = member.IsAlive
                    ? absent.Remove(member.Name) : member.Status is "failed" or "left" && absent.Add(member.Name);
                if (hasChanged) report($"gossip reports {member.Name} as {member.Status}");
            }
        }
    }
}
