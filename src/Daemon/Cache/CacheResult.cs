using Consul.Fast.Daemon.Cache.Core;

namespace Consul.Fast.Daemon.Cache;

/// <summary>The result of a cache request.</summary>
/// <param name="IsHit">True for a cache hit; false if the request waited for a fetch.</param>
/// <param name="Age">How stale the result may be; zero if it has just arrived.</param>
internal readonly record struct CacheResult<TReply>(RpcResult<TReply> Result, bool IsHit, TimeSpan Age)
{
    /// <summary>The entry that keeps the result up to date; null if the result has just arrived or is not refreshed.</summary>
    public CacheEntry? Entry { get; init; }
}
