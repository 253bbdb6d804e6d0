namespace Consul.Fast.Daemon.Rpc;

/// <summary>Limits a method's conditional reads to large results, if most of its results are cheaper to send than to track.</summary>
/// <param name="HashTarget">Hashes what a request reads, without allocating.</param>
/// <param name="IsLarge">Returns whether a result is worth holding.</param>
internal sealed record LargeResultRule<TRequest, TReply>(Func<TRequest, int> HashTarget, Func<TReply, bool> IsLarge);
