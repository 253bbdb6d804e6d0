using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Replicates config entries while this server is the leader of a secondary datacenter.</summary>
/// <param name="token">Returns the replication token.</param>
internal sealed class ConfigEntryReplication(
    IServerContext server, CommandProposer commands, DatacenterCaller others, Func<string> token, ReplicationFailures failures,
    ILogger logger, FirstReplicationGuard? guard = null) : ILeaderRoutine
{
    private readonly BackgroundTask _task = new("config entry replication", server.Time, logger);

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (server.Acl.IsPrimary) return default;
        var replicator = new ConfigEntryReplicator(server, commands, logger, guard);
        var primary = new PrimaryReader(server, others, token, logger);
        _task.Start([new ReplicationLoop(replicator, primary, server, failures, logger).RunAsync], leadership);
        return default;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();
}
