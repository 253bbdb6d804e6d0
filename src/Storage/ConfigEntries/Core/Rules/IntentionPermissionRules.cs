using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Rules for the HTTP permissions of an intention.</summary>
internal static class IntentionPermissionRules
{
    public static bool IsAction(string action) => action is SourceIntention.Allow or SourceIntention.Deny;

    public static IntentionPermission Normalize(IntentionPermission permission)
    {
        if (permission.Http is not { Methods: { Count: > 0 } methods } http) return permission;
        return permission with { Http = http with { Methods = HttpMatchRules.Upper(methods) } };
    }

    /// <returns>The first error, or null.</returns>
    public static string? Check(IReadOnlyList<IntentionPermission> permissions)
    {
        for (int i = 0; i < permissions.Count; i++)
        {
            if (!IsAction(permissions[i].Action)) return $"Permissions[{i}].Action must be set to 'allow' or 'deny'";
            string? error = permissions[i].Http is { } http ? Check(http) : " is required";
            if (error is not null) return $"Permissions[{i}].HTTP{error}";
        }

        return null;
    }

    private static string? Check(IntentionHttpPermission http)
    {
        if (http.PathExact is [not '/', ..]) return $".PathExact doesn't start with '/': {GoText.Quote(http.PathExact)}";
        if (http.PathPrefix is [not '/', ..]) return $".PathPrefix doesn't start with '/': {GoText.Quote(http.PathPrefix)}";
        int paths = HttpMatchRules.CountNonEmpty(http.PathExact, http.PathPrefix, http.PathRegex);
        if (paths > 1) return " should only contain at most one of PathExact, PathPrefix, or PathRegex";
        if ((HttpMatchRules.Headers(http.Header) ?? HttpMatchRules.Methods(http.Methods)) is { } error) return "." + error;
        int others = (http.Header?.Count ?? 0) + (http.Methods?.Count ?? 0);
        return paths + others == 0 ? " should not be empty" : null;
    }
}
