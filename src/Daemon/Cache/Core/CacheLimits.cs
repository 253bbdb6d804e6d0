namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>The agent cache's limits.</summary>
/// <param name="FetchRate">Fetches per second for each entry; infinite for no limit.</param>
/// <param name="FetchBurst">The burst size of each entry's fetch rate limit.</param>
/// <param name="Bytes">The maximum estimated memory of all results. The least recently used entries are evicted first.</param>
internal readonly record struct CacheLimits(double FetchRate, int FetchBurst, long Bytes = CacheLimits.DefaultBytes)
{
    public const long DefaultBytes = 64 * 1024 * 1024;

    /// <summary>The maximum number of refreshed entries that no request waits for. Each keeps a blocking query open on a server.</summary>
    public const int UnwatchedMax = 4096;

    public static readonly CacheLimits Default = new(double.PositiveInfinity, FetchBurst: 2);
}
