using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Client;

/// <summary>Fetches tokens, policies and roles from the servers. Every RPC is authorized with the token being resolved.</summary>
internal interface ITokenSource
{
    /// <summary>Fetches a token by its secret; null if the secret is unknown.</summary>
    ValueTask<RpcResult<AclToken?>> TokenAsync(string secret);

    /// <summary>Fetches the objects with the given IDs, omitting any that do not exist.</summary>
    ValueTask<RpcResult<IReadOnlyList<AclPolicy>>> PoliciesAsync(string secret, IReadOnlyList<string> ids);

    /// <inheritdoc cref="PoliciesAsync"/>
    ValueTask<RpcResult<IReadOnlyList<AclRole>>> RolesAsync(string secret, IReadOnlyList<string> ids);
}
