using Consul.Fast.Daemon.Rpc.Messages;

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

    private volatile int[]? _hashes;

    /// <summary>Returns whether a read has to queue.</summary>
    /// <param name="datacenter">The local datacenter. A read of another one mostly waits for the WAN, and queues on its servers.</param>
    public bool Contains(QueryRequest request, string datacenter)
    {
        if (_hashes is not { } hashes || IsExempt(request)) return false;
        int hash = Hash(request);
        return hashes[hash % TableSize] == hash && (request.Datacenter.Length == 0 || request.Datacenter == datacenter);
    }

    /// <summary>Records the cost of a successful read that would not block if it were repeated.</summary>
    public void Record(QueryRequest request, long responseBytes)
    {
        bool isExpensive = responseBytes >= ResponseBytesMin || request.HasExpensiveFilter;
        if ((!isExpensive && _hashes is null) || IsExempt(request)) return;
        int[] hashes = _hashes ??= new int[TableSize];
        int hash = Hash(request);
        if (isExpensive) hashes[hash % TableSize] = hash;
        else if (hashes[hash % TableSize] == hash) hashes[hash % TableSize] = 0;
    }

    /// <summary>Cached and change reads share their work, and anti-entropy depends on the reads of one node.</summary>
    private static bool IsExempt(QueryRequest request) => request.UseCache || request is ChangesRequest or NodeSpecificRequest;

    /// <summary>Returns a positive hash of what the request reads.</summary>
    private static int Hash(QueryRequest request)
    {
        var hash = default(HashCode);
        hash.AddBytes(request switch { KeyRequest key => key.Key.Span, KeyListRequest keys => keys.Prefix.Span, _ => [] });
        hash.Add(request switch
        {
            ServiceSpecificRequest service => service.ServiceName,
            ChecksInStateRequest checks => checks.State,
            PreparedQueryExecuteRequest query => query.QueryIdOrName,
            _ => null,
        });
        hash.Add(request.Filter);
        hash.Add(request.MinQueryIndex);
        hash.Add(request.HeldVersion.Length > 0);
        return Math.Max(1, hash.ToHashCode() & int.MaxValue);
    }
}
