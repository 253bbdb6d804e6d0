using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Replication.Core;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Checks repeatedly whether the keys of one replication rule are replicated back to it. Thread safe.</summary>
internal sealed class KvCycleWatch(KvReplicationRule rule, KvUpstreamTracer tracer, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    /// <summary>Null until a check has succeeded.</summary>
    private volatile Finding? _finding;

    public bool IsChecked => _finding is not null;

    /// <summary>Describes the cycle and how to break it; null if none is certain.</summary>
    public string? Error => _finding?.Cycle is { IsCertain: true } cycle
        ? $"the rules form a replication cycle ({cycle}); remove one of them, or exclude the keys that return" : null;

    /// <inheritdoc cref="KvUpstream.HasOldRelease"/>
    public bool HasOldUpstream => _finding is { HasOldUpstream: true };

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
        if (cycle is not { IsCertain: true } && result.Value.IsIncomplete && Error is not null) return null;
        if (cycle is { IsCertain: false } && _finding?.Cycle is null) ReplicationLog.PossibleCycle(logger, rule.DestinationPrefix, cycle);
        _finding = new Finding(cycle, result.Value.HasOldRelease);
        return null;
    }

    private sealed record Finding(KvCycle? Cycle, bool HasOldUpstream);
}
