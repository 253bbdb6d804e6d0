using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>The agent cache's limits.</summary>
/// <param name="FetchRate">Fetches per second for each entry; infinite for no limit.</param>
/// <param name="FetchBurst">The burst size of each entry's fetch rate limit.</param>
internal readonly record struct CacheLimits(double FetchRate, int FetchBurst)
{
    /// <summary>The memory of an entry without its reply: the key, the request, and the blocking query that refreshes it.</summary>
    public const int EntryBytes = 5 * 1024;

    /// <summary>The maximum number of refreshed entries that no request waits for. Each keeps a blocking query open on a server.</summary>
    public const int UnwatchedMax = 4096;

    public static readonly CacheLimits Default = new(double.PositiveInfinity, FetchBurst: 2);

    /// <summary>The maximum estimated memory of all results. The least recently used entries are evicted first.</summary>
    public long Bytes { get; init; } = MemoryBudget.Process.AgentCacheBytes;

    /// <summary>Lower than <see cref="UnwatchedMax"/> in a small heap, because failing entries have no result to count.</summary>
    public long Unwatched { get; } = Math.Min(UnwatchedMax, MemoryBudget.Process.AgentCacheBytes / EntryBytes);
}
