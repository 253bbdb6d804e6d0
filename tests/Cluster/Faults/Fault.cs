namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>Something that happens to the cluster while the workloads run. Listed in <see cref="FaultSchedule"/>.</summary>
internal abstract class Fault
{
    /// <summary>Whether the documentation allows the fault to discard acknowledged writes.</summary>
    public virtual bool DiscardsWrites => false;

    /// <summary>Injects the fault, and returns after it has removed the cause again.</summary>
    public abstract Task InjectAsync(Round round, Random random);
}
