using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Merges the central configuration into the proxies and gateways of one query result, and watches the entries it reads.</summary>
internal static class CentralConfigMerge
{
    /// <param name="getService">Returns a row's service.</param>
    /// <param name="replace">Returns a row with another service.</param>
    public static QueryOutcome<IReadOnlyList<TRow>> Apply<TRow>(
        ClusterState state, QueryResult<IReadOnlyList<TRow>> rows, Func<TRow, NodeService> getService,
        Func<TRow, NodeService, TRow> replace, WatchSet? watches)
    {
        ulong index = rows.Index;
        TRow[]? merged = null;
        for (int i = 0; i < rows.Value.Count; i++)
        {
            NodeService service = getService(rows.Value[i]);
            if (SettingsMerge.QueryFor(service) is not { } query) continue;
            QueryOutcome<ServiceConfigResponse> central = ServiceConfigResolver.Resolve(state, query, watches);
            if (central.Error is { } error)
                return QueryOutcome<IReadOnlyList<TRow>>.Fail($"cannot resolve the central configuration of {service.Id}: {error}");
            index = Math.Max(index, central.Index);
            merged ??= [.. rows.Value];
            merged[i] = replace(merged[i], SettingsMerge.Merge(service, central.Value));
        }

        return new QueryOutcome<IReadOnlyList<TRow>>(index, merged ?? rows.Value);
    }

    /// <summary>Merges one instance.</summary>
    public static RpcResult<NodeService?> Apply(ClusterState state, NodeService instance, WatchSet? watches)
    {
        QueryOutcome<IReadOnlyList<NodeService>> merged = Apply(
            state, new QueryResult<IReadOnlyList<NodeService>>(0, [instance]), static row => row, static (_, row) => row, watches);
        return merged.Error is { } error ? RpcResult<NodeService?>.Fail(error) : RpcResult<NodeService?>.Ok(merged.Value[0]);
    }
}
