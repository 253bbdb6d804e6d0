using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Serves <see cref="KvReplicationMethods.Lineage"/> to the datacenters that replicate keys from this one. Thread safe.</summary>
internal sealed class KvLineageService(BlockingQuery queries)
{
    public void AddTo(MethodTable table) => table.Serve(KvReplicationMethods.Lineage, ReadAsync);

    private ValueTask<RpcResult<string>> ReadAsync(KeyRequest request) => queries.RunAsync(
        request,
        request,
        static (state, _, watches) => new QueryOutcome<string>(state.KvTableIndex, FormatLineage(state, watches)),
        BlockingQuery.AlwaysShort);

    /// <summary>Other datacenters persist the lineage, so it must stay the same until a restore or a recovery.</summary>
    private static string FormatLineage(ClusterState state, WatchSet? watches) =>
        $"{state.SystemMetadata(SystemMetadataEntry.ClusterId, watches)}/{state.LastRestoreIndex(watches)}"
        + (state.SystemMetadata(ClusterState.LastRecoveryKey, watches) is { } recovery ? $"/{recovery}" : "");
}
