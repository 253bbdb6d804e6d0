using System.Diagnostics;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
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
    private readonly IMetricSeries _written = acl.Series($"acl.{kind.Replace(" ", "", StringComparison.Ordinal)}.upsert");
    private readonly IMetricSeries _deleted = acl.Series($"acl.{kind.Replace(" ", "", StringComparison.Ordinal)}.delete");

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

    /// <summary>Runs and times a write that stores an object.</summary>
    public ValueTask<RpcResult<T>> SetOnceAsync(IIdentifiedWrite request, Func<WriteAttempt, ValueTask<RpcResult<T>>> set) =>
        acl.Commands.RunOnceAsync(request, set).MeasuredAsync(_written, Stopwatch.GetTimestamp());

    /// <summary>Runs and times a write that deletes an object.</summary>
    public ValueTask<RpcResult<TReply>> DeleteOnceAsync<TReply>(
        IIdentifiedWrite request, Func<WriteAttempt, ValueTask<RpcResult<TReply>>> delete) =>
        acl.Commands.RunOnceAsync(request, delete).MeasuredAsync(_deleted, Stopwatch.GetTimestamp());

    /// <summary>Stores a validated object, and returns it as stored.</summary>
    public async ValueTask<RpcResult<T>> StoreAsync<TCommand>(string id, TCommand command, WriteAttempt attempt)
        where TCommand : class, ICommandRequest =>
        await acl.ApplyAsync(command, attempt) is { } error
            ? RpcResult<T>.Fail($"Failed to apply {kind} upsert request: {error}") : Find(id) ?? new T();

    /// <summary>Deletes an object.</summary>
    /// <param name="describe">Returns the reply for the deleted object, which is null if it did not exist.</param>
    public async ValueTask<RpcResult<TReply>> DeleteAsync<TCommand, TReply>(
        string id, TCommand command, WriteAttempt attempt, Func<T?, TReply> describe)
        where TCommand : class, ICommandRequest
        where TReply : notnull
    {
        if (CheckId(id) is { } malformed) return RpcResult<TReply>.Fail(malformed);
        if (Find(id) is not { } stored) return await acl.Commands.SkipAsync(attempt, describe(null));
        TReply reply = describe(stored);
        return await acl.ApplyAsync(command, attempt.Returning(reply)) is { } error
            ? RpcResult<TReply>.Fail($"Failed to apply {kind} delete request: {error}") : RpcResult<TReply>.Ok(reply);
    }

    /// <summary>Returns the error for a malformed ID, or null.</summary>
    protected string? CheckId(string id) =>
        hasUuid && UuidText.Check(id) is { } malformed ? $"failed acl {kind} lookup: index error: {malformed}" : null;

    protected QueryOutcome<T?> Read(ClusterState state, string id, WatchSet? watches) => CheckId(id) is { } malformed
        ? QueryOutcome<T?>.Fail(malformed) : Outcome(find(state, id, watches));

    protected static QueryOutcome<T?> Outcome(in QueryResult<T?> found) => new(found.Index, found.Value, NotFound: found.Value is null);
}
