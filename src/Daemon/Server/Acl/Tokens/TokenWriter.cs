using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Stores tokens created through the API or by a login. Thread safe.</summary>
internal sealed class TokenWriter(AclContext acl)
{
    /// <summary>
    /// Runs a write that returns a token. A retained reply lacks the secret, so a retry gets it from the stored token, and gets a
    /// placeholder once that token has been deleted.
    /// </summary>
    /// <param name="credential">What a retry must present to receive the token; null for the request's token.</param>
    public async ValueTask<RpcResult<AclToken>> RunOnceAsync(
        IIdentifiedWrite request, Func<WriteAttempt, ValueTask<RpcResult<AclToken>>> write, string? credential = null)
    {
        RpcResult<AclToken> result = await acl.Commands.RunOnceAsync(request, write, credential);
        if (result is not { Error: null, Value: { SecretId.Length: 0 } first }) return result;
        AclToken? stored = acl.State.AclTokenByAccessor(first.AccessorId, null).Value;
        // A later token can have the same accessor ID.
        return first with { SecretId = stored?.CreateIndex == first.CreateIndex ? stored.SecretId : AclAuthorization.Hidden };
    }

    /// <param name="token">The token from the request.</param>
    /// <param name="isNew">Whether to create the token even if it already has an accessor ID.</param>
    /// <param name="isLogin">
    /// Whether the token is created by a login. Its links may then be missing, but a token without any privileges is rejected.
    /// </param>
    /// <returns>The stored token.</returns>
    public async ValueTask<RpcResult<AclToken>> WriteAsync(AclToken token, WriteAttempt attempt, bool isNew, bool isLogin = false)
    {
        if (!acl.Routing.KeepsTokens) return RpcResult<AclToken>.Fail("Cannot upsert tokens within this datacenter");
        if (!acl.Routing.IsPrimary && !token.Local)
            return RpcResult<AclToken>.Fail("Cannot upsert global tokens within this datacenter");
        if (await ReadOnlyPolicy.EnsureIfLinkedAsync(acl, token.Policies) is { } error) return RpcResult<AclToken>.Fail(error);
        if (new TokenRules(acl.State, acl.NewTokenId, acl.Now).Complete(ref token, isNew, isLogin) is { } problem)
            return RpcResult<AclToken>.Fail(problem);
        return await StoreAsync(token, attempt, isLogin);
    }

    /// <summary>
    /// Creates a local token for a node's agent. Like a host name, the node name may contain dots and upper-case letters.
    /// </summary>
    /// <param name="secret">Null for a random one.</param>
    public ValueTask<RpcResult<AclToken>> WriteForNodeAsync(string node, string description, string? secret = null)
    {
        string datacenter = acl.Server.Datacenter;
        if (!acl.Routing.KeepsTokens) return new(RpcResult<AclToken>.Fail($"Local tokens are disabled in this datacenter: {datacenter}"));
        if (secret is not null && TokenRules.CheckId(acl.State, secret, "SecretID") is { } error)
            return new(RpcResult<AclToken>.Fail(error));
        var token = new AclToken
        {
            AccessorId = acl.NewTokenId(),
            SecretId = secret ?? acl.NewTokenId(),
            Description = description,
            Local = true,
            NodeIdentities = [new AclNodeIdentity(node, datacenter)],
            CreateTime = acl.Now,
        };
        return StoreAsync(token with { Hash = AclHash.Compute(token) }, attempt: default, isLogin: false);
    }

    private async ValueTask<RpcResult<AclToken>> StoreAsync(AclToken token, WriteAttempt attempt, bool isLogin)
    {
        var command = new AclTokenSetRequest { Tokens = [token], AllowMissingLinks = isLogin, ProhibitUnprivileged = isLogin };
        if (await acl.ApplyAsync(command, attempt) is { } error)
            return RpcResult<AclToken>.Fail("Failed to apply token write request: " + error);
        return acl.State.AclTokenByAccessor(token.AccessorId, null).Value is { } stored
            ? stored : RpcResult<AclToken>.Fail("Failed to retrieve the token after insertion");
    }
}
