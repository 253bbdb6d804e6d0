using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Leader;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Replicates config entries while this server is the leader of a secondary datacenter.</summary>
/// <param name="token">Returns the replication token.</param>
internal sealed class ConfigEntryReplication(
    IServerContext server, CommandProposer commands, DatacenterCaller others, Func<string> token, ReplicationFailures failures,
    ILogger logger) : ILeaderRoutine
{
    private CancellationTokenSource? _leading;
    private Task _work = Task.CompletedTask;

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (server.Acl.IsPrimary) return default;
        _leading = CancellationTokenSource.CreateLinkedTokenSource(leadership);
        var replicator = new ConfigEntryReplicator(server, commands, logger);
        var primary = new PrimaryReader(server, others, token, logger);
        _work = new ReplicationLoop(replicator, primary, server, failures, logger).RunAsync(_leading.Token);
        return default;
    }

    /// <inheritdoc/>
    public async ValueTask StopAsync()
    {
        if (_leading is null) return;
        await _leading.CancelAsync();
        await _work;
        _leading.Dispose();
        _leading = null;
    }
}
