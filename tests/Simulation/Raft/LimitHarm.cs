using Consul.Fast.Net;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>Simulates disks that occasionally have no space for log entries but can still persist the term and vote.</summary>
internal sealed class LimitHarm(SimCluster cluster, SeededRandom random)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(4);

    private bool _stopped;

    public void Start() => cluster.Time.After(random.Spread(Pause), Refuse);

    public void Stop()
    {
        _stopped = true;
        foreach (SimServer server in cluster.Servers) server.Writer.RefusesEntries = false;
    }

    private void Refuse()
    {
        if (_stopped) return;
        SimServer server = cluster.Servers[random.Below((ulong)cluster.Servers.Length)];
        server.Writer.RefusesEntries = true;
        cluster.Time.After(TimeSpan.FromMilliseconds(random.Below(2000)), () => server.Writer.RefusesEntries = false);
        Start();
    }
}
