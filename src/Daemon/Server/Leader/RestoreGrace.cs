using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// The period after a bootstrap from a snapshot in which nodes stay in the catalog although the new servers have not seen their agents.
/// Deregistering a node would release its locks. A system metadata entry marks the period, and each new leader restarts the timer, so the
/// period survives leader changes and does not depend on wall clocks.
/// </summary>
internal sealed class RestoreGrace(StateStore store, CommandProposer commands, IConsensus consensus, TimeProvider time) : ILeaderRoutine
{
    private static readonly TimeSpan s_duration = TimeSpan.FromMinutes(5);

    private long _started;

    public bool IsActive => store.Current.SystemMetadata(SystemMetadataEntry.RestoreGrace, null) is not null;

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        _started = time.GetTimestamp();
        return default;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => default;

    /// <summary>Returns the nodes of the snapshot's servers, except those whose ID a server of this cluster has taken over.</summary>
    public IEnumerable<string> FindOldServers()
    {
        if (!IsActive) return [];
        IReadOnlyList<RaftServer> servers = consensus.Configuration.Configuration.Servers;
        return store.Current.CheckServiceNodes("consul", null).Value
            .Where(static row => row.Checks.Any(static check => check.CheckId == MemberReconciler.SerfCheckId))
            .Where(row => !servers.Any(server => string.Equals(server.Id, row.Node.Id, StringComparison.OrdinalIgnoreCase)))
            .Select(static row => row.Node.Name);
    }

    /// <summary>Ends the period if it has elapsed.</summary>
    /// <returns>An error message, or null.</returns>
    public async ValueTask<string?> ExpireAsync()
    {
        if (!IsActive || time.GetElapsedTime(_started) < s_duration) return null;
        return ProposalError.Describe(await commands.ProposeAsync(new SystemMetadataRequest
        {
            Op = SystemMetadataRequest.Delete,
            Entry = new SystemMetadataEntry(SystemMetadataEntry.RestoreGrace, ""),
        }));
    }
}
