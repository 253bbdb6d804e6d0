using System.Collections.Concurrent;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>The result of compiling a service's discovery chain.</summary>
/// <param name="Chain">The chain, or null if the config entries are inconsistent.</param>
/// <param name="Error">The compilation error, or null.</param>
/// <param name="HasEntries">Whether any config entry contributed to the chain.</param>
public sealed record ServiceChain(CompiledDiscoveryChain? Chain, string? Error, bool HasEntries)
{
    /// <summary>The watch topics for the entries looked up during compilation.</summary>
    internal IReadOnlyList<byte[]> Topics { get; init; } = [];

    /// <summary>Returns whether two chains are equal.</summary>
    public static bool Same(CompiledDiscoveryChain left, CompiledDiscoveryChain right) => RecordEquality.Same(left, right);
}

/// <summary>
/// Caches the chains compiled since the last config entry change, because thousands of proxies request the same chain. Thread safe.
/// </summary>
internal sealed class ChainCache
{
    /// <summary>Bounds the cache, because clients control the queries and can send any number of distinct ones.</summary>
    private const int CachedMax = 8192;

    private readonly ConcurrentDictionary<DiscoveryChainQuery, ServiceChain> _chains = new();
    private int _count;

    public ServiceChain? Find(DiscoveryChainQuery query) => _chains.GetValueOrDefault(query);

    public void Keep(DiscoveryChainQuery query, ServiceChain chain)
    {
        if (Volatile.Read(ref _count) < CachedMax && _chains.TryAdd(query, chain)) Interlocked.Increment(ref _count);
    }
}
