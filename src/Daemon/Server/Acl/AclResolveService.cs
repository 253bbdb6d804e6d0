using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Serves the RPCs that agents use to resolve a token. They require only the token itself, and return only objects linked to it. Thread
/// safe.
/// </summary>
internal sealed class AclResolveService(AclContext acl)
{
    public void AddTo(MethodTable table) => table
        .Serve(AclPolicyMethods.Resolve, ResolvePoliciesAsync)
        .Serve(AclRoleMethods.Resolve, ResolveRolesAsync)
        .Serve(AclTokenMethods.Authorize, AuthorizeAsync);

    private ValueTask<RpcResult<IReadOnlyList<AclPolicy>>> ResolvePoliciesAsync(PolicyBatchGetRequest request, ResolvedToken caller) =>
        ResolveAsync(request, caller, request.PolicyIds, PolicyIds, static (state, id) => state.AclPolicy(id, null).Value);

    private ValueTask<RpcResult<IReadOnlyList<AclRole>>> ResolveRolesAsync(RoleBatchGetRequest request, ResolvedToken caller) =>
        ResolveAsync(
            request, caller, request.RoleIds, static (_, token) => (token.Roles ?? []).Select(static link => link.Id),
            static (state, id) => state.AclRole(id, null).Value);

    /// <param name="linked">Returns the IDs that the caller may request.</param>
    private ValueTask<RpcResult<IReadOnlyList<T>>> ResolveAsync<T>(
        QueryRequest request, ResolvedToken caller, IReadOnlyList<string>? ids,
        Func<ClusterState, AclToken, IEnumerable<string>> linked, Func<ClusterState, string, T?> find)
        where T : class
    {
        request.MinQueryIndex = 0;
        return acl.Queries.RunAsync(request, 0, (ClusterState state, int _, WatchSet? _) =>
        {
            HashSet<string> own = new(caller.Token is { } token ? linked(state, token) : [], StringComparer.Ordinal);
            if (ids?.All(own.Contains) == false) return QueryOutcome<IReadOnlyList<T>>.Fail(AccessErrors.PermissionDenied);
            // Skip objects that have been deleted in the meantime.
            T[] found = [.. (ids ?? []).Select(id => find(state, id)).OfType<T>()];
            return new QueryOutcome<IReadOnlyList<T>>(0, Unset.IfEmpty<T>(found));
        });
    }

    /// <summary>Returns a token's policy IDs, including those of its roles.</summary>
    private static IEnumerable<string> PolicyIds(ClusterState state, AclToken token) =>
    [
        .. (token.Policies ?? []).Select(static link => link.Id),
        .. (token.Roles ?? []).SelectMany(link => state.AclRole(link.Id, null).Value?.Policies ?? []).Select(static link => link.Id),
    ];

    private static ValueTask<RpcResult<IReadOnlyList<AccessCheckResult>>> AuthorizeAsync(
        AccessChecksRequest request, ResolvedToken caller) => new(
        AccessChecks.Evaluate(caller.Authorizer, request.Requests ?? [], out IReadOnlyList<AccessCheckResult> results) is { } error
            ? RpcResult<IReadOnlyList<AccessCheckResult>>.Fail(error) : RpcResult<IReadOnlyList<AccessCheckResult>>.Ok(results));
}
