using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Fetches ACL data through the <c>ACL</c> RPCs: first with a stale read, then from the leader if anything was not found. The first server
/// may be lagging, and negative results are cached.
/// </summary>
/// <param name="services">Must be available by the time the first token is resolved.</param>
/// <param name="own">The local datacenter.</param>
/// <param name="requested">The datacenter whose servers resolve the tokens.</param>
internal sealed class ServerTokenSource(Func<RpcServices> services, string own, string requested) : ITokenSource
{
    public async ValueTask<RpcResult<AclToken?>> TokenAsync(string secret)
    {
        RpcResult<TokenResponse> found = await QueryAsync(
            AclTokenMethods.Read,
            () => new TokenGetRequest { TokenId = secret, TokenIdType = TokenGetRequest.Secret, Token = secret },
            static response => response.Token is not null);
        if (found.Error is { } error) return RpcResult<AclToken?>.Fail(error);
        // Treat a token that is local to another datacenter as unknown.
        return RpcResult<AclToken?>.Ok(found.Value.Token is { Local: true } && requested != own ? null : found.Value.Token);
    }

    public ValueTask<RpcResult<IReadOnlyList<AclPolicy>>> PoliciesAsync(string secret, IReadOnlyList<string> ids) => QueryAsync(
        AclPolicyMethods.Resolve, () => new PolicyBatchGetRequest { PolicyIds = ids, Token = secret }, found => found.Count == ids.Count);

    public ValueTask<RpcResult<IReadOnlyList<AclRole>>> RolesAsync(string secret, IReadOnlyList<string> ids) => QueryAsync(
        AclRoleMethods.Resolve, () => new RoleBatchGetRequest { RoleIds = ids, Token = secret }, found => found.Count == ids.Count);

    private async ValueTask<RpcResult<TReply>> QueryAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest> create, Func<TReply, bool> isWhole)
        where TRequest : QueryRequest
    {
        RpcResult<TReply> result = await QueryAsync(method, create(), allowStale: true);
        if (result.Error is { } error ? !RpcErrors.IsAclDenied(error) : isWhole(result.Value)) return result;
        RpcResult<TReply> current = await QueryAsync(method, create(), allowStale: false);
        // If there is no leader, fall back to the stale reply.
        return current.Error is null || RpcErrors.IsAclDenied(current.Error) ? current : result;
    }

    private ValueTask<RpcResult<TReply>> QueryAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, bool allowStale)
        where TRequest : QueryRequest
    {
        request.Datacenter = requested;
        request.AllowStale = allowStale;
        return services().CallAsync(method, request);
    }
}
