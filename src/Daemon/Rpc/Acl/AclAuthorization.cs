using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Permission checks and reply filters for the ACL RPCs. Policies and roles require <c>acl:read</c>, and token secrets require
/// <c>acl:write</c>.
/// </summary>
internal static class AclAuthorization
{
    /// <summary>The placeholder for a redacted secret.</summary>
    public const string Hidden = "<hidden>";

    public static bool MayRead<TRequest>(Authorizer authorizer, TRequest request) => authorizer.MayRead(AccessResource.Acl);

    public static bool MayWrite<TRequest>(Authorizer authorizer, TRequest request) => authorizer.MayWrite(AccessResource.Acl);

    /// <summary>Returns all rows if the caller has <c>acl:read</c>, and none otherwise.</summary>
    public static IReadOnlyList<T> Readable<T>(ReplyFilter filter, IReadOnlyList<T> rows) =>
        filter.Authorizer.MayRead(AccessResource.Acl) ? rows : [];

    public static TokenResponse Redact(ReplyFilter filter, TokenResponse found) =>
        found.Token is not { } token || filter.Authorizer.MayWrite(AccessResource.Acl)
            ? found : found with { Token = token with { SecretId = Hidden }, Redacted = true };

    public static IReadOnlyList<TokenStub> Redact(ReplyFilter filter, IReadOnlyList<TokenStub> tokens) =>
        filter.Authorizer.MayWrite(AccessResource.Acl) ? tokens : [.. tokens.Select(static token => token with { SecretId = Hidden })];

    /// <summary>Redacts or removes tokens, and flags the reply so that it is not mistaken for a complete copy.</summary>
    public static TokenBatchResponse Redact(ReplyFilter filter, TokenBatchResponse found)
    {
        if (found.Tokens is not { Count: > 0 } tokens || filter.Authorizer.MayWrite(AccessResource.Acl)) return found;
        return filter.Authorizer.MayRead(AccessResource.Acl)
            ? found with { Tokens = [.. tokens.Select(static token => token with { SecretId = Hidden })], Redacted = true }
            : found with { Tokens = [], Removed = true };
    }
}
