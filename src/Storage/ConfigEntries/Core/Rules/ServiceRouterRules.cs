using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Normalizes and validates service-router entries.</summary>
internal static class ServiceRouterRules
{
    public static ServiceRouterConfigEntry Normalize(ServiceRouterConfigEntry entry) => entry with
    {
        Kind = ConfigEntryKinds.ServiceRouter,
        Routes = EntryLists.Convert(entry.Routes, Normalize),
    };

    /// <returns>The first error, or null.</returns>
    public static string? Check(ServiceRouterConfigEntry entry)
    {
        if (entry.Name.Length == 0) return ConfigEntryRules.NameRequired;
        if (MetaRules.Check(entry.Meta) is { } meta) return meta;
        for (int i = 0; i < entry.Routes?.Count; i++)
        {
            if (Check(entry.Routes[i]) is { } error) return $"Route[{i}] {error}";
        }

        return null;
    }

    private static ServiceRoute Normalize(ServiceRoute route) => route.Match?.Http is not { Methods: { } methods } http
        ? route : route with { Match = new ServiceRouteMatch(http with { Methods = HttpMatchRules.Upper(methods) }) };

    private static string? Check(ServiceRoute route)
    {
        ServiceRouteHttpMatch match = route.Match?.Http ?? new ServiceRouteHttpMatch();
        if (match.PathExact is [not '/', ..]) return $"PathExact doesn't start with '/': {GoText.Quote(match.PathExact)}";
        if (match.PathPrefix is [not '/', ..]) return $"PathPrefix doesn't start with '/': {GoText.Quote(match.PathPrefix)}";
        if (HttpMatchRules.CountNonEmpty(match.PathExact, match.PathPrefix, match.PathRegex) > 1)
            return "should only contain at most one of PathExact, PathPrefix, or PathRegex";
        if ((HttpMatchRules.Headers(match.Header) ?? CheckQuery(match.QueryParam) ?? HttpMatchRules.Methods(match.Methods)) is { } error)
            return error;
        if (match.Header?.Any(static header => header.Contains.Length > 0 || header.IgnoreCase) == true)
            return "Header cannot use Contains or IgnoreCase, which are valid only in intentions";
        IReadOnlyList<string> conditions = ServiceRouteDestination.RetryConditions;
        if (route.Destination?.RetryOn?.FirstOrDefault(condition => !conditions.Contains(condition)) is { } unknown)
            return $"RetryOn contains {GoText.Quote(unknown)}, which is not one of {string.Join(", ", conditions)}";
        bool hasPath = match.PathExact.Length + match.PathPrefix.Length > 0;
        return route.Destination is { PrefixRewrite.Length: > 0 } && !hasPath
            ? "cannot make use of PrefixRewrite without configuring either PathExact or PathPrefix" : null;
    }

    private static string? CheckQuery(IReadOnlyList<HttpQueryMatch>? parameters)
    {
        for (int i = 0; i < parameters?.Count; i++)
        {
            HttpQueryMatch parameter = parameters[i];
            if (parameter.Name.Length == 0) return $"QueryParam[{i}] missing required Name field";
            if ((parameter.Present ? 1 : 0) + HttpMatchRules.CountNonEmpty(parameter.Exact, parameter.Regex) != 1)
                return $"QueryParam[{i}] should only contain one of Present, Exact, or Regex";
        }

        return null;
    }
}
