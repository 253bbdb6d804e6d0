using System.Buffers;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Reads, stores and deletes the ACL objects of one type: policies, roles, auth methods or binding rules. Validation is left to the owning
/// service. Thread safe.
/// </summary>
/// <param name="kind">The type name for messages, such as <c>binding rule</c>.</param>
/// <param name="find">Looks up an object by ID. An auth method's ID is its name.</param>
/// <param name="hasUuid">Whether the IDs are UUIDs.</param>
internal class AclObjects<T>(
    AclContext acl, string kind, Func<ClusterState, string, WatchSet?, QueryResult<T?>> find, bool hasUuid = true)
    where T : class, new()
{
    /// <summary>The timing metric for upserts.</summary>
    public IMetricSeries Written { get; } = acl.Series($"acl.{kind.Replace(" ", "", StringComparison.Ordinal)}.upsert");

    /// <summary>The timing metric for deletes.</summary>
    public IMetricSeries Deleted { get; } = acl.Series($"acl.{kind.Replace(" ", "", StringComparison.Ordinal)}.delete");

    protected string Kind => kind;

    protected AclContext Acl => acl;

    /// <summary>Returns the object, or null if it does not exist.</summary>
    public T? Find(string id) => find(acl.State, id, null).Value;

    /// <summary>Generates an unused ID.</summary>
    public string NewId() => acl.NewId((state, id) => find(state, id, null).Value is null);

    /// <summary>Reads an object as a blocking query. The result is null if the object does not exist.</summary>
    public ValueTask<RpcResult<T?>> ReadAsync(QueryRequest request, string id) => acl.Queries.RunAsync(
        request,
        (Objects: this, Id: id),
        static (ClusterState state, (AclObjects<T> Objects, string Id) a, WatchSet? watches) => a.Objects.Read(state, a.Id, watches));

    /// <summary>Stores a validated object, and returns it as stored.</summary>
    public async ValueTask<RpcResult<T>> StoreAsync<TCommand>(string id, TCommand command, Action<TCommand, IBufferWriter<byte>> encode) =>
        await acl.ApplyAsync(command, encode) is { } error
            ? RpcResult<T>.Fail($"Failed to apply {kind} upsert request: {error}") : Find(id) ?? new T();

    /// <summary>Deletes an object and returns it, or returns null if it did not exist.</summary>
    public async ValueTask<RpcResult<T?>> DeleteAsync<TCommand>(string id, TCommand command, Action<TCommand, IBufferWriter<byte>> encode)
    {
        if (CheckId(id) is { } malformed) return RpcResult<T?>.Fail(malformed);
        if (Find(id) is not { } stored) return RpcResult<T?>.Ok(null);
        return await acl.ApplyAsync(command, encode) is { } error
            ? RpcResult<T?>.Fail($"Failed to apply {kind} delete request: {error}") : stored;
    }

    /// <summary>Returns the error for a malformed ID, or null.</summary>
    protected string? CheckId(string id) =>
        hasUuid && UuidText.Check(id) is { } malformed ? $"failed acl {kind} lookup: index error: {malformed}" : null;

    protected QueryOutcome<T?> Read(ClusterState state, string id, WatchSet? watches) => CheckId(id) is { } malformed
        ? QueryOutcome<T?>.Fail(malformed) : Outcome(find(state, id, watches));

    protected static QueryOutcome<T?> Outcome(in QueryResult<T?> found) => new(found.Index, found.Value, NotFound: found.Value is null);
}
