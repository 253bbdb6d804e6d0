namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// Error texts of access control. Clients, agents and servers know refusals by these words, wherever they stand in a text, and HTTP
/// answers them with 403; so they never change, and no other error may contain them.
/// </summary>
internal static class AccessErrors
{
    /// <summary>The token is known and lacks the right.</summary>
    public const string PermissionDenied = RpcErrors.PermissionDenied;

    /// <summary>The token is unknown, expired or deleted; also for tokens and policies that are read and do not exist.</summary>
    public const string NotFound = RpcErrors.TokenNotFound;

    /// <summary>The secret is the name of a fixed authorizer.</summary>
    public const string ReservedSecret = "Cannot resolve root ACL";

    /// <summary>Access control is off.</summary>
    public const string Disabled = "ACL support disabled";

    /// <summary>Such secrets name fixed authorizers and never belong to a token.</summary>
    public static bool IsReserved(string secret) => secret is "allow" or "deny" or "manage";

    /// <param name="level"><c>service:write</c>.</param>
    public static string Missing(string level, string name) => $"{PermissionDenied}: Missing {level} on {name}";

    public static bool IsRefusal(string error) =>
        error.Contains(PermissionDenied, StringComparison.Ordinal) || error.Contains(NotFound, StringComparison.Ordinal);
}
