namespace Consul.Fast.Daemon.Cache;

/// <summary>What the cache gave for a request.</summary>
/// <param name="IsHit">It was at hand; else the request waited for it.</param>
/// <param name="Age">How old it may be; only for what was at hand.</param>
internal readonly record struct CacheResult<TReply>(RpcResult<TReply> Result, bool IsHit, TimeSpan Age);
