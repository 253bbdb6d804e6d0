namespace Consul.Fast.Daemon.Cache;

/// <summary>The result of a cache request.</summary>
/// <param name="IsHit">True for a cache hit; false if the request waited for a fetch.</param>
/// <param name="Age">How stale the result may be. Set only for cache hits.</param>
internal readonly record struct CacheResult<TReply>(RpcResult<TReply> Result, bool IsHit, TimeSpan Age);
