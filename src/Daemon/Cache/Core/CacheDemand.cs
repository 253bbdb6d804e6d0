namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>A request's requirements for a cached result.</summary>
/// <param name="MinIndex">The result's index must be higher than this; 0 for any index.</param>
/// <param name="MaxAge">The result's maximum age; zero for any age.</param>
/// <param name="MustRevalidate">Whether only a freshly fetched result is acceptable.</param>
/// <param name="StaleIfError">How far the result's age may exceed <paramref name="MaxAge"/> if the fetch fails.</param>
internal readonly record struct CacheDemand(ulong MinIndex, TimeSpan MaxAge, bool MustRevalidate, TimeSpan StaleIfError)
{
    /// <summary>Whether an expired result of any age is acceptable if the fetch fails or is slow.</summary>
    public bool OutlastsOutage { get; init; }
}
