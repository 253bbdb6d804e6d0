using System.Diagnostics;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Serves the token RPCs, for operators and for replication. Thread safe.</summary>
internal sealed class AclTokenService(AclContext acl, TokenWriter writer)
{
    private const string LookupPrefix = "failed acl token lookup: index error: ";

    private readonly IMetricSeries _written = acl.Series("acl.token.upsert");
    private readonly IMetricSeries _cloned = acl.Series("acl.token.clone");
    private readonly IMetricSeries _deleted = acl.Series("acl.token.delete");

    public void AddTo(MethodTable table) => table
        .Serve(AclTokenMethods.Read, ReadAsync)
        .Serve(AclTokenMethods.Set, request =>
            writer.RunOnceAsync(request, attempt => writer.WriteAsync(request.AclToken, attempt, request.Create))
                .MeasuredAsync(_written, Stopwatch.GetTimestamp()))
        .Serve(AclTokenMethods.Clone, request =>
            writer.RunOnceAsync(request, attempt => CloneAsync(request, attempt)).MeasuredAsync(_cloned, Stopwatch.GetTimestamp()))
        .Serve(AclTokenMethods.Delete, request =>
            acl.Commands.RunOnceAsync(request, attempt => DeleteAsync(request, attempt)).MeasuredAsync(_deleted, Stopwatch.GetTimestamp()))
        .Serve(AclTokenMethods.List, ListAsync)
        .Serve(AclTokenMethods.BatchRead, BatchReadAsync);

    private ValueTask<RpcResult<TokenResponse>> ReadAsync(TokenGetRequest request) => acl.Queries.RunAsync(
        request,
        (Acl: acl, Request: request),
        static (ClusterState state, (AclContext Acl, TokenGetRequest Request) a, WatchSet? watches) =>
            Find(state, a.Acl, a.Request, watches));

    private static QueryOutcome<TokenResponse> Find(ClusterState state, AclContext acl, TokenGetRequest request, WatchSet? watches)
    {
        bool isAccessor = request.TokenIdType == TokenGetRequest.Accessor;
        if (isAccessor && UuidText.Check(request.TokenId) is { } malformed)
            return QueryOutcome<TokenResponse>.Fail(LookupPrefix + malformed);
        QueryResult<AclToken?> found = isAccessor
            ? state.AclTokenByAccessor(request.TokenId, watches)
            : state.AclTokenBySecret(request.TokenId, watches);
        AclToken? token = found.Value is { } stored && !stored.HasExpired(acl.Now) ? stored : null;
        var response = new TokenResponse { Token = token, SourceDatacenter = request.Datacenter };
        if (token is null || !isAccessor || !request.Expanded) return new(found.Index, response, NotFound: token is null);
        ulong index = Math.Max(found.Index, Math.Max(state.AclPolicyIndex, state.AclRoleIndex));
        return new(index, TokenExpansion.Expand(response, acl.Server, state, watches));
    }

    private async ValueTask<RpcResult<AclToken>> CloneAsync(TokenSetRequest request, WriteAttempt attempt)
    {
        string accessor = request.AclToken.AccessorId;
        if (UuidText.Check(accessor) is { } malformed) return RpcResult<AclToken>.Fail(LookupPrefix + malformed);
        AclToken? source = acl.State.AclTokenByAccessor(accessor, null).Value;
        if (source is null || source.HasExpired(acl.Now)) return RpcResult<AclToken>.Fail(AccessErrors.NotFound);
        if (!acl.Routing.IsPrimary && !source.Local)
            return await acl.ForwardAsync(AclTokenMethods.Clone, request with { Datacenter = acl.Routing.Primary });
        if (source.AuthMethod.Length > 0) return RpcResult<AclToken>.Fail("Cannot clone a token created from an auth method");
        if (source.Rules.Length > 0) return RpcResult<AclToken>.Fail("Cannot clone a legacy ACL with this endpoint");
        var clone = new AclToken
        {
            Description = request.AclToken.Description.Length > 0 ? request.AclToken.Description : source.Description,
            Policies = source.Policies,
            Roles = source.Roles,
            ServiceIdentities = source.ServiceIdentities,
            NodeIdentities = source.NodeIdentities,
            TemplatedPolicies = source.TemplatedPolicies,
            Local = source.Local,
            ExpirationTime = source.ExpirationTime,
        };
        return await writer.WriteAsync(clone, attempt, isNew: true);
    }

    private async ValueTask<RpcResult<string>> DeleteAsync(TokenDeleteRequest request, WriteAttempt attempt)
    {
        if (UuidText.CheckStrict(request.TokenId) is not null)
            return RpcResult<string>.Fail("Accessor ID is missing or an invalid UUID");
        if (request.TokenId == AclToken.AnonymousId)
            return RpcResult<string>.Fail("Delete operation not permitted on the anonymous token");
        AclToken? token = acl.State.AclTokenByAccessor(request.TokenId, null).Value;
        if (token is not null && token.SecretId == request.Token)
            return RpcResult<string>.Fail("Deletion of the request's authorization token is not permitted");
        // Forward unless the token is local: a token that is missing here may still exist in the primary.
        if (!acl.Routing.IsPrimary && token is not { Local: true })
            return await acl.ForwardAsync(AclTokenMethods.Delete, request with { Datacenter = acl.Routing.Primary });
        if (token is null) return await acl.Commands.SkipAsync(attempt, "");
        var command = new AclTokenDeleteRequest([request.TokenId]);
        return await acl.ApplyAsync(command, attempt.Returning(token.AccessorId)) is { } error
            ? RpcResult<string>.Fail("Failed to apply token delete request: " + error) : token.AccessorId;
    }

    private ValueTask<RpcResult<IReadOnlyList<TokenStub>>> ListAsync(TokenListRequest request) => acl.Queries.RunAsync(
        request,
        (Acl: acl, Request: request),
        static (ClusterState state, (AclContext Acl, TokenListRequest Request) a, WatchSet? watches) =>
            List(state, a.Acl.Now, a.Request, watches));

    private static QueryOutcome<IReadOnlyList<TokenStub>> List(
        ClusterState state, GoTime now, TokenListRequest request, WatchSet? watches)
    {
        int filters = request.CountLinkFilters();
        if (filters > 1)
            return QueryOutcome<IReadOnlyList<TokenStub>>.Fail("can only filter by one of policy, role, or methodName at a time");
        QueryResult<IReadOnlyList<AclToken>> found = state.AclTokens(watches);
        var stubs = new List<TokenStub>(filters == 0 ? found.Value.Count : 0);
        foreach (AclToken token in found.Value)
        {
            if (!token.HasExpired(now) && MatchesFilter(token, request)) stubs.Add(TokenStub.From(token));
        }

        if (request.ServiceName.Length > 0) stubs.RemoveAll(stub => !stub.RepresentsService(request.ServiceName));
        return new(found.Index, stubs);
    }

    private static bool MatchesFilter(AclToken token, TokenListRequest request)
    {
        if (request.IncludeLocal != request.IncludeGlobal && request.IncludeLocal != token.Local) return false;
        if (request.Policy.Length > 0) return AclLinkRules.LeadTo(token.Policies, request.Policy);
        if (request.Role.Length > 0) return AclLinkRules.LeadTo(token.Roles, request.Role);
        return request.AuthMethod.Length == 0 || token.AuthMethod.Equals(request.AuthMethod, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Reads tokens for replication, so expired tokens are included.</summary>
    private ValueTask<RpcResult<TokenBatchResponse>> BatchReadAsync(TokenBatchGetRequest request) => acl.Queries.RunAsync(
        request,
        request.AccessorIds ?? [],
        static (ClusterState state, IReadOnlyList<string> accessors, WatchSet? watches) =>
        {
            var tokens = new List<AclToken>();
            foreach (string accessor in accessors)
            {
                if (UuidText.Check(accessor) is { } malformed) return QueryOutcome<TokenBatchResponse>.Fail(LookupPrefix + malformed);
                if (state.AclTokenByAccessor(accessor, watches).Value is { } token) tokens.Add(token);
            }

            return new QueryOutcome<TokenBatchResponse>(state.AclTokenIndex, new TokenBatchResponse { Tokens = tokens });
        });
}
