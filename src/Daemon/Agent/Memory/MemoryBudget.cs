namespace Consul.Fast.Daemon.Agent.Memory;

/// <summary>Divides the agent's memory limit among everything that can grow.</summary>
/// <param name="LimitBytes">The heap hard limit, or the host's memory if there is none.</param>
internal sealed record MemoryBudget(long LimitBytes)
{
    /// <summary>The budget of this process.</summary>
    public static MemoryBudget Process { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>The KV store and its history, on a server.</summary>
    public long KvStoreBytes => LimitBytes / 4;
}
