using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Validates load balancer settings.</summary>
internal static class LoadBalancerRules
{
    private const string RingHash = "ring_hash";
    private const string Maglev = "maglev";
    private const string LeastRequest = "least_request";
    private const string Cookie = "cookie";

    /// <summary>Returns whether the policy selects an instance by hashing the request.</summary>
    public static bool IsHashBased(string policy) => policy is RingHash or Maglev;

    /// <returns>The first error, or null.</returns>
    public static string? Check(LoadBalancer balancer)
    {
        string policy = GoText.Quote(balancer.Policy);
        if (balancer.Policy is not ("" or "random" or "round_robin" or LeastRequest or RingHash or Maglev))
            return $"Bad LoadBalancer policy: {policy} is not supported";
        const string bad = "Bad LoadBalancer configuration";
        if (balancer.RingHashConfig is not null && balancer.Policy != RingHash)
            return $"{bad}. RingHashConfig specified for incompatible load balancing policy {policy}";
        if (balancer.LeastRequestConfig is not null && balancer.Policy != LeastRequest)
            return $"{bad}. LeastRequestConfig specified for incompatible load balancing policy {policy}";
        if (balancer.HashPolicies is { Count: > 0 } && !IsHashBased(balancer.Policy))
            return $"{bad}: HashPolicies specified for non-hash-based Policy: {policy}";
        for (int i = 0; i < balancer.HashPolicies?.Count; i++)
        {
            if (Check(balancer.HashPolicies[i]) is { } error) return $"Bad LoadBalancer HashPolicy[{i}]: {error}";
        }

        return null;
    }

    private static string? Check(HashPolicy hash)
    {
        string field = GoText.Quote(hash.Field);
        if (hash.Field is not ("" or "header" or Cookie or "query_parameter")) return $"{field} is not a supported field";
        if (hash.SourceIp && hash.Field.Length > 0) return $"A single hash policy cannot hash both a source address and a {field}";
        if (hash.SourceIp && hash.FieldValue.Length > 0) return "A FieldValue cannot be specified when hashing SourceIP";
        if (hash.Field.Length > 0 && hash.FieldValue.Length == 0) return $"Field {field} was specified without a FieldValue";
        if (hash.FieldValue.Length > 0 && hash.Field.Length == 0) return "FieldValue requires a Field to apply to";
        if (hash.CookieConfig is not { } cookie) return null;
        if (hash.Field != Cookie) return $"cookie_config provided for {field}";
        return cookie is { Session: true, TtlNs: not 0 } ? "a session cookie cannot have an associated TTL" : null;
    }
}
