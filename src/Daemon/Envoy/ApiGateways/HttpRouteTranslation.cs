using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>Translates the parts of an <c>http-route</c> to those of a <c>service-router</c>, so that they share one generator.</summary>
internal static class HttpRouteTranslation
{
    /// <summary>In a router, an empty value means that there is no condition, so it needs this pattern.</summary>
    private const string EmptyText = "^$";

    public static ServiceRouteHttpMatch ToMatch(HttpRouteMatch match) => new()
    {
        PathExact = match.Path.Match == "exact" ? match.Path.Value : "",
        PathPrefix = match.Path.Match == "prefix" ? match.Path.Value : "",
        PathRegex = match.Path.Match != "regex" ? "" : match.Path.Value.Length > 0 ? match.Path.Value : EmptyText,
        Header = [.. (match.Headers ?? []).Select(ToHeader)],
        QueryParam = [.. (match.Query ?? []).Select(ToHeader).Select(ToParameter)],
        Methods = match.Method.Length > 0 ? [match.Method] : null,
    };

    /// <param name="service">The rule's only service, whose filters take precedence; null if the rule has several.</param>
    public static ServiceRouteDestination ToDestination(HttpRouteRule rule, HttpRouteService? service)
    {
        HttpRouteRetryFilter? retry = service?.Filters.RetryFilter ?? rule.Filters.RetryFilter;
        HttpRouteTimeoutFilter? timeout = service?.Filters.TimeoutFilter ?? rule.Filters.TimeoutFilter;
        return new()
        {
            PrefixRewrite = service?.Filters.UrlRewrite?.Path is { Length: > 0 } path ? path : rule.Filters.UrlRewrite?.Path ?? "",
            RequestTimeoutNs = timeout?.RequestTimeoutNs ?? 0,
            IdleTimeoutNs = timeout?.IdleTimeoutNs ?? 0,
            NumRetries = retry is null ? 0 : Math.Max(retry.NumRetries, 1),
            RetryOn = retry?.RetryOn,
            RetryOnStatusCodes = retry?.RetryOnStatusCodes,
            RetryOnConnectFailure = retry?.RetryOnConnectFailure ?? false,
            RequestHeaders = Merge([.. rule.Filters.Headers ?? [], .. service?.Filters.Headers ?? []]),
            ResponseHeaders = Merge([.. rule.ResponseFilters.Headers ?? [], .. service?.ResponseFilters.Headers ?? []]),
        };
    }

    public static HttpHeaderModifiers ToModifiers(HttpRouteHeaderFilter filter) =>
        new() { Add = filter.Add, Set = filter.Set, Remove = filter.Remove };

    /// <summary>Merges header filters, and then the changes of a splitter. For the same header, the last value takes precedence.</summary>
    public static HttpHeaderModifiers Merge(IEnumerable<HttpRouteHeaderFilter>? filters, HttpHeaderModifiers? split = null)
    {
        HttpHeaderModifiers[] all = [.. (filters ?? []).Select(ToModifiers), split ?? new()];
        return new()
        {
            Add = SortedMap<string>.Create(all.SelectMany(static each => each.Add ?? SortedMap<string>.Empty)),
            Set = SortedMap<string>.Create(all.SelectMany(static each => each.Set ?? SortedMap<string>.Empty)),
            Remove = [.. all.SelectMany(static each => each.Remove ?? []).Distinct()],
        };
    }

    private static HttpHeaderMatch ToHeader(HttpRouteValueMatch match)
    {
        var header = new HttpHeaderMatch(match.Name, Present: false, Exact: "", Prefix: "", Suffix: "", Regex: "", Invert: false);
        return match switch
        {
            { Match: "exact" or "regex", Value: "" } => header with { Regex = EmptyText },
            { Match: "present" } or { Value: "" } => header with { Present = true },
            { Match: "prefix" } => header with { Prefix = match.Value },
            { Match: "suffix" } => header with { Suffix = match.Value },
            { Match: "regex" } => header with { Regex = match.Value },
            _ => header with { Exact = match.Value },
        };
    }

    private static HttpQueryMatch ToParameter(HttpHeaderMatch match) => new(match.Name, match.Present, match.Exact, match.Regex);
}
