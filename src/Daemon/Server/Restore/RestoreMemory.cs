using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>Rejects a restore whose keys cannot fit, before loading them exhausts the memory that Raft and other requests need.</summary>
internal static class RestoreMemory
{
    /// <summary>Returns the error, or null. Blocks on the state stream, and leaves it at its start.</summary>
    /// <exception cref="InvalidDataException">The stream is damaged; the message says where.</exception>
    public static string? Check(Stream state, ClusterState current, MemoryBudget budget)
    {
        // A key is larger in the stream than in the estimate.
        if (state.Length + KvStoreSize.Measure(current) <= budget.RestoreBytes) return null;
        long bytes = RestoreSize.MeasureKeys(state, current);
        state.Position = 0;
        return bytes <= budget.RestoreBytes ? null
            : $"the snapshot does not fit in the leader's memory: its keys and the current ones need {KvLimits.FormatSize(bytes)}, "
                + $"and a restore may use {KvLimits.FormatSize(budget.RestoreBytes)}; give the servers more memory";
    }
}
