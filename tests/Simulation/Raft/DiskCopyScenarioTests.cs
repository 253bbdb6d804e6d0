namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// Shows why docs/operate/backup.md forbids starting a server from a copy of its disk. One voter misses a term, the leader of that term
/// returns to a copy from before it, and the only other server that knows the term is down.
/// </summary>
public class DiskCopyScenarioTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SimCluster _cluster = new(seed: 1, new SimShape(3));

    [Fact]
    public void The_simulator_detects_the_reused_term()
    {
        ReturnToCopy();
        InvariantException error = Assert.Throws<InvariantException>(() => _cluster.Run(5 * Second));
        Assert.Contains("has won before", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_third_server_retains_other_data_until_it_starts_empty()
    {
        SimServer third = ReturnToCopy();
        _cluster.IsChecked = false;
        _cluster.Run(5 * Second);
        third.Start();
        foreach (SimClient client in _cluster.Workload) client.Stopped = true;
        _cluster.Run(5 * Second);
        SimServer leader = _cluster.Leader!;
        Assert.Equal((leader.Core.Term, leader.AppliedIndex), (third.Core.Term, third.AppliedIndex));
        Assert.NotEqual(leader.Machine.State, third.Machine.State);

        third.Crash(rejectsQuickly: true);
        third.ReplaceDisk(DiskImage.Empty);
        third.Start();
        _cluster.Run(5 * Second);
        Assert.Equal(leader.Machine.State, third.Machine.State);
    }

    /// <returns>The server that has the entries of the forgotten term. It is down.</returns>
    private SimServer ReturnToCopy()
    {
        _cluster.Bootstrap();
        Assert.True(_cluster.RunUntil(() => _cluster.Leader is not null, 20 * Second));
        foreach (SimClient client in _cluster.Workload) client.Start();
        SimServer third = _cluster.Leader!;
        SimServer[] followers = [.. _cluster.Servers.Where(server => server != third)];
        (SimServer restored, SimServer absent) = (followers[0], followers[1]);
        absent.Crash(rejectsQuickly: true);
        _cluster.Run(Second);
        DiskImage copy = restored.Disk.Copy();
        third.HandOver(restored.Id);
        _cluster.Run(Second);
        Assert.True(restored.IsLeader);

        third.Crash(rejectsQuickly: true);
        restored.Crash(rejectsQuickly: true);
        restored.ReplaceDisk(copy);
        restored.Start();
        absent.Start();
        return third;
    }
}
