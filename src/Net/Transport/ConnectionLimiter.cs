using System.Collections.Concurrent;
using System.Net;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Net.Transport;

/// <summary>Limits the number of open connections per source address. Thread safe.</summary>
/// <param name="limit">Maximum connections per address; 0 means no limit.</param>
public sealed class ConnectionLimiter(int limit)
{
    private readonly ConcurrentDictionary<IPAddress, int> _open = new();
    private volatile int _limit = limit;

    /// <summary>The limit per address; 0 means no limit. Changes apply only to new connections.</summary>
    public int Limit
    {
        get => _limit;
        set => _limit = value;
    }

    /// <summary>Counts the rejected connections.</summary>
    public IMetricSeries Rejections { get; init; } = NoMetrics.Instance;

    /// <summary>Number of source addresses with open connections.</summary>
    public int Sources => _open.Count;

    /// <summary>
    /// Admits a connection, or returns false if its source is at the limit. Each success must be paired with one <see cref="Leave"/>.
    /// </summary>
    public bool TryEnter(IPAddress source) => TryEnter(source, _limit);

    /// <inheritdoc cref="TryEnter(IPAddress)"/>
    /// <param name="limit">Replaces <see cref="Limit"/> for this source.</param>
    public bool TryEnter(IPAddress source, int limit)
    {
        int open = _open.AddOrUpdate(Plain(source), 1, static (_, count) => count + 1);
        if (limit <= 0 || open <= limit) return true;
        Leave(source);
        Rejections.Record(1);
        return false;
    }

    public void Leave(IPAddress source)
    {
        source = Plain(source);
        int open = _open.AddOrUpdate(source, 0, static (_, count) => count - 1);
        if (open == 0) _open.TryRemove(KeyValuePair.Create(source, 0));
    }

    /// <summary>Unmaps IPv4-mapped addresses from dual-stack listeners, so that both forms count as the same source.</summary>
    private static IPAddress Plain(IPAddress address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }
}
