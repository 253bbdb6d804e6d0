using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>Resolves token secrets to permissions.</summary>
internal interface ITokenResolver
{
    /// <summary>Whether ACLs are enabled. If not, everything is allowed and secrets are ignored.</summary>
    bool IsEnabled { get; }

    /// <summary>
    /// Resolves a secret. Completes synchronously without allocating if the token is available locally. Never throws for a malformed
    /// secret.
    /// </summary>
    /// <param name="secret">Empty for the anonymous token.</param>
    ValueTask<ResolvedToken> ResolveAsync(string secret);

    /// <summary>Returns the last result that the servers gave for a secret, however old it is. Null if there is none.</summary>
    ResolvedToken? FindLastKnown(string secret) => null;

    /// <summary>
    /// Returns a task that completes when a resolved token may have changed or expired, or when it is cancelled. Returns null if the
    /// resolver is not notified of such changes, so that the caller must poll.
    /// </summary>
    Task? WaitForChange(ResolvedToken known, CancellationToken cancellation) => null;
}

internal static class TokenResolvers
{
    /// <summary>Returns a token's accessor ID for logs, which never contain secrets. Empty if the token is unknown.</summary>
    public static async ValueTask<string> GetAccessorAsync(this ITokenResolver tokens, string secret) =>
        (await tokens.ResolveAsync(secret)).AccessorId;
}

/// <summary>The result of resolving a secret. Immutable and shared.</summary>
internal sealed class ResolvedToken
{
    /// <summary>The <see cref="PermissionsIndex"/> of permissions that may have changed at any time.</summary>
    public const ulong UnknownIndex = ulong.MaxValue;

    /// <summary>The result when ACLs are disabled.</summary>
    public static readonly ResolvedToken Unchecked =
        new() { Authorizer = Authorizer.ManageAll, PermissionsVersion = "disabled", PermissionsIndex = 0 };

    public static readonly ResolvedToken NotFound = Fail(AccessErrors.NotFound);

    public static readonly ResolvedToken NotBootstrapped = Fail(AccessErrors.NotBootstrapped);

    /// <summary>The server does not have the token, and cannot confirm that the cluster lacks it too. Callers retry this error.</summary>
    public static readonly ResolvedToken Unverified = Fail(RpcErrors.NoLeader);

    public static readonly ResolvedToken Reserved = Fail(AccessErrors.ReservedSecret);

    /// <summary>The token's authorizer. Denies everything if resolution failed.</summary>
    public required Authorizer Authorizer { get; init; }

    /// <summary>The resolution error, or null on success. Requests that need no permission may ignore it.</summary>
    public string? Error { get; init; }

    /// <summary>The token; null on errors, for agent master tokens, and when ACLs are disabled.</summary>
    public AclToken? Token { get; init; }

    /// <summary>Identifies the token in logs, which never contain secrets.</summary>
    public string AccessorId { get; init; } = "";

    /// <summary>
    /// Identifies the token's permissions. It changes when the token, one of its roles or one of its policies changes, so a result that
    /// was authorized under another version must not be delivered.
    /// </summary>
    public string PermissionsVersion { get; init; } = "";

    /// <summary>
    /// An index of this datacenter's Raft log after which the permissions have not changed. The token must not read values that were
    /// written until then and have been superseded. Only servers know it.
    /// </summary>
    public ulong PermissionsIndex { get; init; } = UnknownIndex;

    /// <summary>The servers were unreachable, so <c>acl.down_policy</c> supplied the permissions.</summary>
    public bool IsFromDownPolicy { get; init; }

    /// <summary>Whether no valid token has the secret.</summary>
    public bool IsUnknown => Error is AccessErrors.NotFound or AccessErrors.NotBootstrapped;

    public bool IsAnonymous => Token?.SecretId == AclToken.AnonymousSecret;

    /// <summary>Returns whether the token with an accessor ID may be shown to this one: with <c>acl:read</c>, or to itself.</summary>
    public bool MayReadToken(string accessorId) => accessorId == AccessorId || Authorizer.MayRead(AccessResource.Acl);

    /// <summary>Returns a per-request copy that records denied permissions.</summary>
    public ResolvedToken WithDenialRecorder(Denial denial) =>
        new() { Authorizer = Authorizer.WithDenialRecorder(denial), Error = Error, Token = Token, AccessorId = AccessorId };

    /// <summary>
    /// Returns the token as it applies to a read of the given catalog. It reads either all or none of a cluster peer's rows, so the result
    /// must authorize nothing but that read.
    /// </summary>
    /// <param name="peer">Empty for the local catalog.</param>
    public ResolvedToken ForCatalog(string peer) => peer.Length == 0 || Authorizer.ReadsCatalog ? this : new()
    {
        Authorizer = Authorizer.ReadsImports ? Authorizer.AllowAll : Authorizer.DenyAll,
        Error = Error,
        Token = Token,
        AccessorId = AccessorId,
        PermissionsVersion = PermissionsVersion,
        PermissionsIndex = PermissionsIndex,
    };

    /// <summary>
    /// Returns whether the token has expired. An expired token is invalid immediately, even if it is still cached or stored.
    /// </summary>
    public bool IsExpired(TimeProvider time) =>
        Token is { ExpirationTime: { IsZero: false } end } && end.ToUtc() <= time.GetUtcNow().UtcDateTime;

    public static ResolvedToken Fail(string error) => new() { Authorizer = Authorizer.DenyAll, Error = error, PermissionsVersion = error };
}

/// <summary>The resolver used when ACLs are disabled.</summary>
internal sealed class OpenAccess : ITokenResolver
{
    public static readonly OpenAccess Instance = new();

    public bool IsEnabled => false;

    public ValueTask<ResolvedToken> ResolveAsync(string secret) => new(ResolvedToken.Unchecked);
}
