using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Queries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Validates the parts of a prepared query that do not depend on stored data.</summary>
internal static class PreparedQueryRules
{
    /// <summary>Replaces a query's token for callers without permission to see it.</summary>
    public const string HiddenToken = "<hidden>";

    /// <returns>An error message, or null if the query is valid.</returns>
    public static string? Check(PreparedQuery query)
    {
        if (query.Name.Length == 0 && !query.IsTemplate && query.Session.Length == 0) return "Must be bound to a session";
        if (query.Token == HiddenToken)
            return $"Bad Token '{query.Token}', it looks like a query definition with a redacted token was submitted";
        if (query.Service.Service.Length == 0) return "Must provide a Service name to query";
        if (query.Service.Failover.NearestN < 0) return $"Bad NearestN '{query.Service.Failover.NearestN}', must be >= 0";
        return CheckTargets(query.Service.Failover) ?? ServiceMeta.CheckWanted(query.Service.NodeMeta) ?? CheckTtl(query.Dns.Ttl)
            ?? TemplateLimits.Check(query);
    }

    private static string? CheckTargets(QueryFailover failover) =>
        failover is { Targets: null or [] } or { NearestN: 0, Datacenters: null or [] }
            ? null : "Targets cannot be populated with NearestN or Datacenters";

    private static string? CheckTtl(string text)
    {
        if (text.Length == 0) return null;
        if (!GoDuration.TryParse(text, out long ttl, out string error)) return $"Bad DNS TTL '{text}': {error}";
        return ttl < 0 ? $"DNS TTL '{ttl}', must be >=0" : null;
    }
}
