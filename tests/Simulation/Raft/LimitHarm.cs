using Consul.Fast.Net;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>Simulates disks that occasionally have no space for log entries but can still persist the term and vote.</summary>
internal sealed class LimitHarm(SimCluster cluster, SeededRandom random)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(4);

    private bool _stopped;

    public void Start() => cluster.Time.After(random.Spread(Pause), Reject);

    public void Stop()
    {
        _stopped = true;
        foreach (SimServer server in cluster.Servers) server.Writer.RejectsEntries = false;
    }

    private void Reject()
    {
        if (_stopped) return;
        SimServer server = cluster.Servers[random.Below((ulong)cluster.Servers.Length)];
        server.Writer.RejectsEntries = true;
        cluster.Time.After(TimeSpan.FromMilliseconds(random.Below(2000)), () => server.Writer.RejectsEntries = false);
        Start();
    }
}
