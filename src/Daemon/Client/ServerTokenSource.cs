using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Asks by the calls of the service <c>ACL</c>: any server first, and the leader when that one does not know something. It may only not
/// know it yet, and what does not exist is remembered for a while.
/// </summary>
/// <param name="services">Ready when the first token is asked for.</param>
/// <param name="own">The datacenter of this agent.</param>
/// <param name="asked">That of the servers that know the tokens.</param>
internal sealed class ServerTokenSource(Func<RpcServices> services, string own, string asked) : ITokenSource
{
    public async ValueTask<RpcResult<AclToken?>> TokenAsync(string secret)
    {
        RpcResult<TokenResponse> found = await AskAsync(
            AclTokenMethods.Read,
            () => new TokenGetRequest { TokenId = secret, TokenIdType = TokenGetRequest.Secret, Token = secret },
            static response => response.Token is not null);
        if (found.Error is { } error) return RpcResult<AclToken?>.Fail(error);
        // A token of another datacenter alone is as good as unknown here.
        return RpcResult<AclToken?>.Ok(found.Value.Token is { Local: true } && asked != own ? null : found.Value.Token);
    }

    public ValueTask<RpcResult<IReadOnlyList<AclPolicy>>> PoliciesAsync(string secret, IReadOnlyList<string> ids) => AskAsync(
        AclPolicyMethods.Resolve, () => new PolicyBatchGetRequest { PolicyIds = ids, Token = secret }, found => found.Count == ids.Count);

    public ValueTask<RpcResult<IReadOnlyList<AclRole>>> RolesAsync(string secret, IReadOnlyList<string> ids) => AskAsync(
        AclRoleMethods.Resolve, () => new RoleBatchGetRequest { RoleIds = ids, Token = secret }, found => found.Count == ids.Count);

    private async ValueTask<RpcResult<TReply>> AskAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest> create, Func<TReply, bool> isWhole)
        where TRequest : QueryRequest
    {
        RpcResult<TReply> answer = await AskAsync(method, create(), allowStale: true);
        if (answer.Error is { } error ? !AccessErrors.IsRefusal(error) : isWhole(answer.Value)) return answer;
        RpcResult<TReply> current = await AskAsync(method, create(), allowStale: false);
        // Without a leader the first answer is the best there is.
        return current.Error is null || AccessErrors.IsRefusal(current.Error) ? current : answer;
    }

    private ValueTask<RpcResult<TReply>> AskAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, bool allowStale)
        where TRequest : QueryRequest
    {
        request.Datacenter = asked;
        request.AllowStale = allowStale;
        return services().CallAsync(method, request);
    }
}
