using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Replication.Core;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Checks repeatedly whether the keys of one replication rule are replicated back to it. Thread safe.</summary>
internal sealed class KvCycleWatch(KvReplicationRule rule, KvUpstreamTracer tracer, TimeProvider time)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private volatile bool _isChecked;
    private volatile KvCycle? _cycle;

    /// <summary>Whether a check has succeeded.</summary>
    public bool IsChecked => _isChecked;

    /// <summary>Describes the cycle and how to break it; null if there is none.</summary>
    public string? Error => _cycle is { } cycle
        ? $"the rules form a replication cycle ({cycle}); remove one of them, or exclude the keys that return" : null;

    /// <summary>Runs until it is cancelled, beside the replicator, which an unreachable datacenter upstream must not delay.</summary>
    public async Task RunAsync(CancellationToken leading)
    {
        while (true)
        {
            await Task.Delay(s_interval, time, leading);
            // The replicator reports an unreachable source.
            _ = await CheckAsync(leading);
        }
    }

    /// <returns>The error if the source could not be queried, otherwise null.</returns>
    public async ValueTask<string?> CheckAsync(CancellationToken leading)
    {
        RpcResult<KvUpstream> result = await tracer.TraceAsync(rule, leading);
        if (result.Error is { } error) return error;
        KvCycle? cycle = KvCycles.Find(tracer.ToLink(rule), result.Value.Links);
        // An unreachable datacenter does not show that a cycle is gone.
        if (cycle is not null || !result.Value.IsIncomplete) _cycle = cycle;
        _isChecked = true;
        return null;
    }
}
