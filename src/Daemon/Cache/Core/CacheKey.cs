namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>Identifies a cache entry. Requests with equal keys share the entry.</summary>
/// <param name="Type">The cache type's name.</param>
/// <param name="Token">The ACL token, because results depend on its permissions.</param>
/// <param name="Subject">The service or node name; empty for datacenter-wide lists.</param>
/// <param name="Narrowing">All other parameters that affect the result's content or order; usually empty.</param>
internal readonly record struct CacheKey(string Type, string Datacenter, string Token, string Subject, string Narrowing)
{
    /// <summary>The cluster peer that the request names; empty for none.</summary>
    public string Peer { get; init; } = "";
}
