namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>The caching behavior of one cache type.</summary>
/// <param name="Name">The type name used in metrics.</param>
/// <param name="Blocks">Whether the type supports blocking queries, both for fetches and for requests.</param>
/// <param name="Refreshes">
/// Whether the type is refreshed in the background for as long as it is requested. Such results are always current, so a request's maximum
/// age is ignored.
/// </param>
internal sealed record CacheRules(string Name, bool Blocks, bool Refreshes)
{
    /// <summary>The result is the same for every token, so no token is authorized on delivery.</summary>
    public bool IsPublic { get; init; }

    /// <summary>The result expires even if a request sets no maximum age, because it lists service instances.</summary>
    public bool ExpiresByDefault { get; init; }

    /// <summary>The result is confirmed after <see cref="Wakeups"/>.</summary>
    public bool IsDiscovery { get; init; }

    /// <summary>Creates the rules for a type that is refreshed in the background.</summary>
    public static CacheRules Refreshed(string name) => new(name, Blocks: true, Refreshes: true);

    /// <summary>Creates the rules for a type that is fetched on demand and not refreshed.</summary>
    public static CacheRules Simple(string name) => new(name, Blocks: false, Refreshes: false);
}
