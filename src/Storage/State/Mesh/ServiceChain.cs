using System.Collections.Concurrent;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Where calls of a service lead.</summary>
/// <param name="Chain">Null when the entries do not fit together.</param>
/// <param name="Fault">Why they do not.</param>
/// <param name="HasEntries">Any entry has a part in it.</param>
public sealed record ServiceChain(CompiledDiscoveryChain? Chain, string? Fault, bool HasEntries)
{
    /// <summary>What was looked up for it, as topics to watch.</summary>
    internal IReadOnlyList<byte[]> Topics { get; init; } = [];

    /// <summary>Whether two chains lead to the same.</summary>
    public static bool Same(CompiledDiscoveryChain left, CompiledDiscoveryChain right) => RecordEquality.Same(left, right);
}

/// <summary>
/// The chains that were asked for since the last change of a configuration entry: proxies by the thousand ask for the same. Thread safe.
/// </summary>
internal sealed class ChainMemory
{
    /// <summary>Callers choose what they ask for, so that there may be any number of them.</summary>
    private const int KeptMax = 8192;

    private readonly ConcurrentDictionary<DiscoveryChainQuery, ServiceChain> _chains = new();
    private int _count;

    public ServiceChain? Find(DiscoveryChainQuery query) => _chains.GetValueOrDefault(query);

    public void Keep(DiscoveryChainQuery query, ServiceChain chain)
    {
        if (Volatile.Read(ref _count) < KeptMax && _chains.TryAdd(query, chain)) Interlocked.Increment(ref _count);
    }
}
