using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>
/// Replicates policies, roles and tokens from the primary datacenter while this server is the leader of a secondary datacenter, and reports
/// the replication status. Each kind is replicated independently, so that a failure in one does not block the others.
/// </summary>
/// <param name="replicatesTokens">Whether to replicate tokens too, so that they remain usable when the primary is unreachable.</param>
/// <param name="token">Returns the replication token. Replication does not run while it is empty.</param>
internal sealed class AclReplication(
    AclContext acl, bool replicatesTokens, Func<string> token, ILogger logger, FirstReplicationGuard? guard = null) : ILeaderRoutine
{
    private readonly Lock _gate = new();
    private AclReplicationStatus _status = new();
    private readonly BackgroundTask _task = new("ACL replication", acl.Server.Time, logger);

    /// <summary>Shared with the other replicators, so that the status reports their failures too.</summary>
    public ReplicationFailures Failures { get; } = new(acl.Server.Time);

    public void AddTo(MethodTable table) => table.Serve(AclReplicationMethods.Status, _ => new(RpcResult<AclReplicationStatus>.Ok(Status)));

    /// <summary>The replication status. Empty in the primary datacenter and on followers.</summary>
    public AclReplicationStatus Status
    {
        get
        {
            (GoTime lastFailure, string message) = Failures.Describe();
            lock (_gate) return _status.Running ? _status with { LastError = lastFailure, LastErrorMessage = message } : _status;
        }
    }

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        PrimaryRouting routing = acl.Routing;
        if (!routing.IsEnabled || routing.IsPrimary) return default;
        Failures.Clear();
        string type = replicatesTokens ? "tokens" : "policies";
        Change(_ => new AclReplicationStatus
        {
            Enabled = true,
            Running = true,
            SourceDatacenter = routing.Primary,
            ReplicationType = type,
        });
        ReplicationLog.Started(logger, routing.Primary, type);
        List<Func<CancellationToken, Task>> loops =
        [
            CreateLoop(new ReplicatedPolicies(), static (status, index) => status with { ReplicatedIndex = index }),
            CreateLoop(new ReplicatedRoles(), static (status, index) => status with { ReplicatedRoleIndex = index }),
        ];
        if (replicatesTokens)
            loops.Add(CreateLoop(new ReplicatedTokens(), static (status, index) => status with { ReplicatedTokenIndex = index }));
        _task.Start(loops, leadership);
        return default;
    }

    /// <inheritdoc/>
    public async ValueTask StopAsync()
    {
        if (!_task.IsStarted) return;
        await _task.StopAsync();
        Change(static _ => new AclReplicationStatus());
    }

    private Func<CancellationToken, Task> CreateLoop<TListed, T>(
        ReplicatedKind<TListed, T> kind, Func<AclReplicationStatus, ulong, AclReplicationStatus> reached)
    {
        var replicator = new AclReplicator<TListed, T>(kind, acl, token, logger, guard);
        var primary = new PrimaryReader(acl.Server, acl.Others, token, logger);
        var loop = new ReplicationLoop(replicator, primary, acl.Server, Failures, logger)
        {
            Succeeded = index => Change(status => reached(status, index) with { LastSuccess = acl.Now.RoundToSecond() }),
        };
        return loop.RunAsync;
    }

    private void Change(Func<AclReplicationStatus, AclReplicationStatus> change)
    {
        lock (_gate) _status = change(_status);
    }
}
