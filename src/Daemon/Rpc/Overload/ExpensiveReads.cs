using Consul.Fast.Daemon.Rpc.Overload.Core;

namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>
/// Predicts which reads of one HTTP route or RPC method are expensive: those that were expensive the last time. The criterion is a size
/// rather than a duration, so a slow machine does not make reads expensive; only filters are timed. Until a route has had an expensive
/// read, a prediction is one field read. Thread safe; a race or a hash collision only causes a wrong prediction.
/// </summary>
internal sealed class ExpensiveReads
{
    /// <summary>The uncompressed size from which a response is expensive.</summary>
    public const int ResponseBytesMin = 512 * 1024;

    private const int TableSize = 1024;

    private volatile Entry?[]? _entries;

    /// <summary>Returns the cost of a read that has to queue, otherwise null.</summary>
    /// <param name="datacenter">The local datacenter. A read of another one mostly waits for the WAN, and queues on its servers.</param>
    public RequestCost? Predict(QueryRequest request, string datacenter)
    {
        if (_entries is not { } entries || request.IsOverloadExempt()) return null;
        if (request.Datacenter.Length > 0 && request.Datacenter != datacenter) return null;
        int hash = Hash(request);
        return entries[hash % TableSize] is { } entry && entry.Hash == hash ? entry.Cost : null;
    }

    /// <summary>Records the cost of a successful read that would not block if it were repeated.</summary>
    public void Record(QueryRequest request, long responseBytes)
    {
        bool isExpensive = responseBytes >= ResponseBytesMin || request.HasExpensiveFilter;
        if ((!isExpensive && _entries is null) || request.IsOverloadExempt()) return;
        Entry?[] entries = _entries ??= new Entry?[TableSize];
        int hash = Hash(request);
        ref Entry? entry = ref entries[hash % TableSize];
        RequestKind kind = request.HasExpensiveFilter ? RequestKind.Filter : RequestKind.Read;
        if (isExpensive) entry = new Entry(hash, new RequestCost(kind, Math.Max(responseBytes, ResponseBytesMin)));
        else if (entry?.Hash == hash) entry = null;
    }

    /// <summary>Returns a non-negative hash of what the request reads.</summary>
    private static int Hash(QueryRequest request) =>
        HashCode.Combine(request.HashTarget(), request.Filter, request.MinQueryIndex, request.HeldVersion.Length > 0) & int.MaxValue;

    private sealed record Entry(int Hash, RequestCost Cost);
}
