using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Raises a new cluster to its initial state level, or to the lowest cap of its servers. A server that does not support that level
/// prevents the raise. The decision is final once the cluster has an ID, so this routine must precede <see cref="ClusterIdAssigner"/>: the
/// next leader then decides if this one fails, and no later leader raises an existing cluster.
/// </summary>
/// <param name="initialLevel">The value of <c>initial_state_level</c>.</param>
internal sealed partial class InitialLevelRaiser(
    IConsensus consensus, StateStore store, StateLevelGate levels, ServerLookup pool, int initialLevel, TimeProvider time, ILogger logger)
    : ILeaderRoutine
{
    /// <summary>How long to wait for the tags of a server in the Raft configuration, because an election can outrun gossip.</summary>
    public static readonly TimeSpan GossipTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);

    private IReadOnlyList<RaftServer> Members => consensus.Configuration.Configuration.Servers;

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        // An import of Consul's data has an empty ID too, but its snapshot already has the highest level that the servers allow.
        bool isRestored = store.Current.SystemMetadata(SystemMetadataEntry.ClusterId, watches: null) is "";
        if (!(isRestored || OlderServers.IsUninitialized(store.Current)) || initialLevel <= levels.Level) return null;
        long start = time.GetTimestamp();
        while (FindUnknownMember() is not null && time.GetElapsedTime(start) < GossipTimeout)
            await Task.Delay(s_pollInterval, time, leadership);

        // The servers that a restore has replaced remain in the pool as failed.
        ServerTags[] servers =
            [.. pool.All.Where(server => !isRestored || !pool.HasFailed(server) || Members.Any(member => member.Id == server.Id))];
        int level = servers.Select(static server => server.LevelCap).OfType<int>().Append(initialLevel).Min();
        if (level <= levels.Level) return null;
        if ((servers.FirstOrDefault(server => server.Level < level)?.NameAndVersion ?? FindUnknownMember()?.Address) is { } older)
        {
            LogNotRaised(logger, levels.Level, older);
            return null;
        }

        var feature = new StateFeature(level, "the features of a new cluster");
        return (await levels.RaiseAsync(feature, RaiseCause.Operator, isExpected: true)).Error is { } error
            ? $"failed to raise the new cluster's state level: {error}" : null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => default;

    private RaftServer? FindUnknownMember() => Members.FirstOrDefault(member => pool.ById(member.Id) is null);

    [LoggerMessage(5438, LogLevel.Information,
        "not raising the new cluster's state level, because a server is older or of unknown version: level={Level} server=\"{Server}\"")]
    private static partial void LogNotRaised(ILogger logger, int level, string server);
}
