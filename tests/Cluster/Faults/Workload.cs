namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>Clients that use one feature for one round, and the checks of what they saw. Listed in <see cref="FaultSchedule"/>.</summary>
internal abstract class Workload
{
    private int _progress;

    /// <summary>Counts successful operations. A round fails unless the count rises both before and after the faults.</summary>
    public int Progress => Volatile.Read(ref _progress);

    /// <summary>Prepares the cluster, and starts the clients with <see cref="Round.Repeat"/> or <see cref="Round.Spawn"/>.</summary>
    public abstract Task StartAsync();

    /// <summary>Runs when the cluster is healthy again, and the clients from <see cref="Round.Repeat"/> have stopped.</summary>
    public abstract Task CheckAsync();

    protected void ReportProgress() => Interlocked.Increment(ref _progress);
}
