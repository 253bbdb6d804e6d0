using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries.Core;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Normalizes and validates <c>http-route</c> and <c>tcp-route</c> entries.</summary>
internal static class GatewayRouteRules
{
    private static readonly string[] s_methods = ["CONNECT", "DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT", "TRACE"];
    private static readonly string[] s_headerMatches = ["exact", "prefix", "present", "regex", "suffix"];
    private static readonly string[] s_queryMatches = ["exact", "present", "regex"];
    private static readonly string[] s_pathMatches = ["exact", "prefix", "regex"];

    public static TcpRouteConfigEntry Normalize(TcpRouteConfigEntry route) =>
        route with { Status = new(), Parents = EntryLists.WithDefaultKind(route.Parents, ConfigEntryKinds.ApiGateway) };

    public static HttpRouteConfigEntry Normalize(HttpRouteConfigEntry route) => route with
    {
        Status = new(),
        Parents = EntryLists.WithDefaultKind(route.Parents, ConfigEntryKinds.ApiGateway),
        Rules = EntryLists.Convert(route.Rules, static rule => rule with
        {
            Filters = rule.Filters with { Jwt = null },
            Matches = EntryLists.Convert(rule.Matches, static match => match with
            {
                Method = match.Method.ToUpperInvariant(),
                Path = match.Path.Match.Length == 0 ? new HttpRoutePathMatch { Match = "prefix", Value = "/" } : match.Path,
            }),
            Services = EntryLists.Convert(rule.ApplyWeights(), static service => service with
            {
                Filters = service.Filters with { Jwt = null },
            }),
        }),
    };

    public static string? Check(TcpRouteConfigEntry route) =>
        route.Services is { Count: > 1 } ? "Services: a TCP route can have at most one service" : CheckParents(route.Parents);

    public static string? Check(HttpRouteConfigEntry route) =>
        EntryLists.FirstError("Hostnames", route.Hostnames, CheckHostname)
        ?? CheckParents(route.Parents)
        ?? EntryLists.FirstError("Rules", route.Rules, static rule => EntryLists.FirstError("Matches", rule.Matches, Check));

    private static string? CheckHostname(string host) => GatewayRules.IsDomainName(host) && !host.Contains('*', StringComparison.Ordinal)
        ? null : $"{GoText.Quote(host)} must be a DNS name without wildcards";

    private static string? CheckParents(IReadOnlyList<ResourceReference>? parents)
    {
        var seen = new HashSet<ResourceReference>();
        return EntryLists.FirstError("Parents", parents, parent => CheckOneOf("Kind", parent.Kind, [ConfigEntryKinds.ApiGateway])
            ?? (seen.Add(parent) ? null : $"the parent {GoText.Quote(parent.Name)} is listed twice"));
    }

    private static string? Check(HttpRouteMatch match) =>
        (match.Method.Length == 0 ? null : CheckOneOf("Method", match.Method, s_methods))
        ?? EntryLists.FirstError("Query", match.Query, static query => Check(query, s_queryMatches))
        ?? EntryLists.FirstError("Headers", match.Headers, static header => Check(header, s_headerMatches))
        ?? CheckOneOf("Path.Match", match.Path.Match, s_pathMatches)
        ?? (match.Path.Match == "regex" || match.Path.Value.StartsWith('/') ? null : "Path.Value must start with a slash");

    private static string? Check(HttpRouteValueMatch match, string[] types) =>
        match.Name.Length == 0 ? ConfigEntryRules.NameRequired : CheckOneOf("Match", match.Match, types);

    private static string? CheckOneOf(string field, string value, string[] allowed) =>
        allowed.Contains(value) ? null : $"{field} {GoText.Quote(value)} is not supported; use {string.Join(", ", allowed)}";
}
