namespace Consul.Fast.Daemon.Acl;

/// <summary>Validates the names and IDs of ACL objects.</summary>
internal static class AclNames
{
    /// <summary>IDs with this prefix are reserved for built-in objects.</summary>
    public const string ReservedPrefix = "00000000-0000-0000-0000-0000000000";

    private const int PolicyNameMax = 128;
    private const int RoleNameMax = 256;
    private const int IdentityNameMax = 256;

    /// <summary>A policy name may contain one slash, but must not start with it.</summary>
    public static bool IsPolicyName(string name) => name.IndexOf('/') is > 0 and var slash
        ? IsName(name.Remove(slash, 1), PolicyNameMax - 1) : IsName(name, PolicyNameMax);

    public static bool IsAuthMethodName(string name) => IsName(name, PolicyNameMax);

    public static bool IsRoleName(string name) => IsName(name, RoleNameMax);

    /// <summary>
    /// Validates the name in a service or node identity. It must be lowercase, because it is used in rules, which are case sensitive.
    /// </summary>
    public static bool IsIdentityName(string name) =>
        name.Length is > 0 and <= IdentityNameMax && IsLowerOrDigit(name[0]) && IsLowerOrDigit(name[^1])
        && name.All(static c => IsLowerOrDigit(c) || c is '-' or '_');

    public static bool IsReserved(string id) => id.StartsWith(ReservedPrefix, StringComparison.Ordinal);

    private static bool IsName(string name, int most) =>
        name.Length > 0 && name.Length <= most && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    private static bool IsLowerOrDigit(char c) => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c);
}
