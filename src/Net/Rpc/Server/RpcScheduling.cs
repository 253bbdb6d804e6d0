namespace Consul.Fast.Net.Rpc;

/// <summary>Where a method runs.</summary>
public enum RpcScheduling
{
    /// <summary>
    /// On the connection's read loop, which all its streams share. For small, bounded work that never blocks. Replies to a batch of
    /// requests are sent in one write.
    /// </summary>
    Inline,

    /// <summary>On the thread pool. For any work that may be large or slow.</summary>
    ThreadPool,
}
