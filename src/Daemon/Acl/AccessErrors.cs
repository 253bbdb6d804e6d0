namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// ACL error messages. Clients, agents and servers recognize ACL errors by these substrings, and the HTTP API maps them to 403. They must
/// never change, and no other error may contain them.
/// </summary>
internal static class AccessErrors
{
    /// <summary>The token is valid but lacks the permission.</summary>
    public const string PermissionDenied = RpcErrors.PermissionDenied;

    /// <summary>The token is unknown, expired or deleted. Also returned when reading a token or policy that does not exist.</summary>
    public const string NotFound = RpcErrors.TokenNotFound;

    /// <summary>The token is unknown, and no management token has been created yet.</summary>
    public const string NotBootstrapped =
        "ACL system must be bootstrapped before making any requests that require authorization: " + NotFound;

    /// <summary>A token was read by an accessor ID that does not exist.</summary>
    public const string MissingToken = "token does not exist: " + NotFound;

    /// <summary>The secret is the name of a built-in authorizer.</summary>
    public const string ReservedSecret = "Cannot resolve root ACL";

    /// <summary>ACLs are disabled.</summary>
    public const string Disabled = "ACL support disabled";

    /// <summary>Returns true for secrets that name built-in authorizers and never belong to a token.</summary>
    public static bool IsReserved(string secret) => secret is "allow" or "deny" or "manage";

    /// <param name="level">The missing permission, for example <c>service:write</c>.</param>
    public static string Missing(string level, string name) => $"{PermissionDenied}: Missing {level} on {name}";

    /// <param name="kind">The type of the ACL object, such as <c>binding rule</c>.</param>
    public static string DescribeMissingObject(string kind) => $"Requested {kind} does not exist: {NotFound}";

    /// <summary>Matches the whole message, because this error turns off an agent's ACL checks, and other errors may quote input.</summary>
    public static bool IsDisabled(string error)
    {
        ReadOnlySpan<char> message = error;
        while (message.StartsWith(RpcErrors.MakingCallPrefix)) message = message[RpcErrors.MakingCallPrefix.Length..];
        return message is Disabled;
    }
}
