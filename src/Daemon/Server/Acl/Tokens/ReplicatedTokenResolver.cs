using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Resolves tokens on a server in a secondary datacenter with token replication. Uses the local state, or the primary datacenter until the
/// first tokens have been replicated. Replicated tokens are used whether or not replication currently works.
/// </summary>
internal sealed class ReplicatedTokenResolver(StateStore store, LeaderFallbackResolver stored, RemoteTokenResolver remote) : ITokenResolver
{
    public bool IsEnabled => true;

    public ValueTask<ResolvedToken> ResolveAsync(string secret) =>
        store.Current.HasAclTokens ? stored.ResolveAsync(secret) : remote.ResolveAsync(secret);

    public ResolvedToken? FindLastKnown(string secret) => store.Current.HasAclTokens ? null : remote.FindLastKnown(secret);

    public Task? WaitForChange(ResolvedToken known, CancellationToken cancellation) =>
        store.Current.HasAclTokens ? stored.WaitForChange(known, cancellation) : null;
}

/// <summary>
/// Fetches tokens from the primary datacenter. Reads policies and roles from the local state once any have been replicated.
/// </summary>
internal sealed class SecondaryTokenSource(StateStore store, ITokenSource primary) : ITokenSource
{
    public ValueTask<RpcResult<AclToken?>> TokenAsync(string secret) => primary.TokenAsync(secret);

    public ValueTask<RpcResult<IReadOnlyList<AclPolicy>>> PoliciesAsync(string secret, IReadOnlyList<string> ids)
    {
        ClusterState state = store.Current;
        return state.HasAclPolicies
            ? new(RpcResult<IReadOnlyList<AclPolicy>>.Ok([.. ids.Select(id => state.AclPolicy(id, null).Value).OfType<AclPolicy>()]))
            : primary.PoliciesAsync(secret, ids);
    }

    public ValueTask<RpcResult<IReadOnlyList<AclRole>>> RolesAsync(string secret, IReadOnlyList<string> ids)
    {
        ClusterState state = store.Current;
        return state.HasAclRoles
            ? new(RpcResult<IReadOnlyList<AclRole>>.Ok([.. ids.Select(id => state.AclRole(id, null).Value).OfType<AclRole>()]))
            : primary.RolesAsync(secret, ids);
    }
}
