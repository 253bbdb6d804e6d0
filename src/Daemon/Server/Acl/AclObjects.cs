using System.Buffers;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// The objects of one kind, as their service reads, stores and deletes them: policies, roles, auth methods, binding rules. What may be
/// stored is for the service to say. Thread safe.
/// </summary>
/// <param name="kind">What people call one: <c>binding rule</c>.</param>
/// <param name="find">By the id; that of an auth method is its name.</param>
/// <param name="hasUuid">The ids are UUIDs.</param>
internal class AclObjects<T>(
    AclContext acl, string kind, Func<ClusterState, string, WatchSet?, QueryResult<T?>> find, bool hasUuid = true)
    where T : class, new()
{
    /// <summary>Measures the changes.</summary>
    public IMetricSeries Written { get; } = acl.Series($"acl.{kind.Replace(" ", "", StringComparison.Ordinal)}.upsert");

    /// <summary>Measures the deletions.</summary>
    public IMetricSeries Deleted { get; } = acl.Series($"acl.{kind.Replace(" ", "", StringComparison.Ordinal)}.delete");

    protected string Kind => kind;

    protected AclContext Acl => acl;

    /// <summary>Null when there is none.</summary>
    public T? Find(string id) => find(acl.State, id, null).Value;

    /// <summary>An id that no object has.</summary>
    public string NewId() => acl.NewId((state, id) => find(state, id, null).Value is null);

    /// <summary>Answers one object, null when there is none.</summary>
    public ValueTask<RpcResult<T?>> ReadAsync(QueryRequest request, string id) => acl.Queries.RunAsync(
        request,
        (Objects: this, Id: id),
        static (ClusterState state, (AclObjects<T> Objects, string Id) a, WatchSet? watches) => a.Objects.Read(state, a.Id, watches));

    /// <summary>Stores an object that has been checked; answers it as it was stored.</summary>
    public async ValueTask<RpcResult<T>> StoreAsync<TCommand>(string id, TCommand command, Action<TCommand, IBufferWriter<byte>> encode) =>
        await acl.ApplyAsync(command, encode) is { } error
            ? RpcResult<T>.Fail($"Failed to apply {kind} upsert request: {error}") : Find(id) ?? new T();

    /// <summary>Answers what was deleted; null when there was nothing.</summary>
    public async ValueTask<RpcResult<T?>> DeleteAsync<TCommand>(string id, TCommand command, Action<TCommand, IBufferWriter<byte>> encode)
    {
        if (CheckId(id) is { } malformed) return RpcResult<T?>.Fail(malformed);
        if (Find(id) is not { } stored) return RpcResult<T?>.Ok(null);
        return await acl.ApplyAsync(command, encode) is { } error
            ? RpcResult<T?>.Fail($"Failed to apply {kind} delete request: {error}") : stored;
    }

    /// <summary>Null, or why nothing can have the id.</summary>
    protected string? CheckId(string id) =>
        hasUuid && UuidText.Check(id) is { } malformed ? $"failed acl {kind} lookup: index error: {malformed}" : null;

    protected QueryOutcome<T?> Read(ClusterState state, string id, WatchSet? watches) => CheckId(id) is { } malformed
        ? QueryOutcome<T?>.Fail(malformed) : Outcome(find(state, id, watches));

    protected static QueryOutcome<T?> Outcome(in QueryResult<T?> found) => new(found.Index, found.Value, NotFound: found.Value is null);
}
