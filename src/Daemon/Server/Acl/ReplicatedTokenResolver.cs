using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Finds tokens on a server outside the primary datacenter that copies them: in its own state, and at the primary until the first copies
/// have come. Copies count whether or not this server could make more of them now.
/// </summary>
internal sealed class ReplicatedTokenResolver(StateStore store, LeaderFallbackResolver stored, RemoteTokenResolver remote) : ITokenResolver
{
    public bool IsEnabled => true;

    public ValueTask<ResolvedToken> ResolveAsync(string secret) =>
        store.Current.HasAclTokens ? stored.ResolveAsync(secret) : remote.ResolveAsync(secret);
}

/// <summary>The primary datacenter for tokens; for policies and roles the own copies, once there are some.</summary>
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
