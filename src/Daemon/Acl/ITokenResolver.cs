using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>Finds out what the bearer of a secret may do.</summary>
internal interface ITokenResolver
{
    /// <summary>Without access control everybody may do everything, and no secret is looked at.</summary>
    bool IsEnabled { get; }

    /// <summary>Completes in place and allocates nothing when the token is at hand. Never throws for a secret of any form.</summary>
    /// <param name="secret">Empty for the anonymous token.</param>
    ValueTask<ResolvedToken> ResolveAsync(string secret);
}

internal static class TokenResolvers
{
    /// <summary>The name of a token in logs, which never show secrets; empty when nobody knows it.</summary>
    public static async ValueTask<string> AccessorOfAsync(this ITokenResolver tokens, string secret) =>
        (await tokens.ResolveAsync(secret)).AccessorId;
}

/// <summary>What a secret stands for. Immutable and shared.</summary>
internal sealed class ResolvedToken
{
    /// <summary>Where access control is off.</summary>
    public static readonly ResolvedToken Unchecked = new() { Authorizer = Authorizer.ManageAll, PermissionsVersion = "disabled" };

    public static readonly ResolvedToken NotFound = Fail(AccessErrors.NotFound);

    public static readonly ResolvedToken Reserved = Fail(AccessErrors.ReservedSecret);

    /// <summary>Refuses everything when there is an error.</summary>
    public required Authorizer Authorizer { get; init; }

    /// <summary>Why the secret is no good; null when it is. Requests that ask for no right may ignore it.</summary>
    public string? Error { get; init; }

    /// <summary>The token itself; null for errors, agent master tokens, and where access control is off.</summary>
    public AclToken? Token { get; init; }

    /// <summary>Names the bearer in logs, which never show secrets.</summary>
    public string AccessorId { get; init; } = "";

    /// <summary>
    /// Identifies the token's permissions. It changes when the token, one of its roles or one of its policies changes, so a result that
    /// was authorized under another version must not be delivered.
    /// </summary>
    public string PermissionsVersion { get; init; } = "";

    /// <summary>The servers were unreachable, so <c>acl.down_policy</c> supplied the permissions.</summary>
    public bool IsFromDownPolicy { get; init; }

    public bool IsAnonymous => Token?.SecretId == AclToken.AnonymousSecret;

    /// <summary>The same caller for one request, whose refusals are noted.</summary>
    public ResolvedToken Telling(Denial denial) =>
        new() { Authorizer = Authorizer.Telling(denial), Error = Error, Token = Token, AccessorId = AccessorId };

    /// <summary>A token is dead the moment its time has passed, wherever it is still kept.</summary>
    public bool IsExpired(TimeProvider time) =>
        Token is { ExpirationTime: { IsZero: false } end } && end.ToUtc() <= time.GetUtcNow().UtcDateTime;

    public static ResolvedToken Fail(string error) => new() { Authorizer = Authorizer.DenyAll, Error = error, PermissionsVersion = error };
}

/// <summary>Access control that is off.</summary>
internal sealed class OpenAccess : ITokenResolver
{
    public static readonly OpenAccess Instance = new();

    public bool IsEnabled => false;

    public ValueTask<ResolvedToken> ResolveAsync(string secret) => new(ResolvedToken.Unchecked);
}
