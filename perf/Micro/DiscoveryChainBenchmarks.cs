using System.Buffers;
using BenchmarkDotNet.Attributes;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Perf.Micro;

/// <summary>Measures compiling a discovery chain from ten config entries, and reading it again unchanged.</summary>
[MemoryDiagnoser]
public class DiscoveryChainBenchmarks : IDisposable
{
    private readonly TimerWheel _timers = new(TimeProvider.System);
    private readonly DiscoveryChainQuery _query = new("shop", "dc1", "dc1", "fddcc9fa-2a7b-a69c-64d5-28dbec8dc0ca.consul");
    private StateStore _store = null!;

    [GlobalSetup]
    public void Setup()
    {
        _store = new StateStore(new WatchHub(_timers), TimeProvider.System);
        IConfigEntry[] entries =
        [
            new ProxyConfigEntry { Name = "global", Config = new([new("protocol", "http")]) },
            new ServiceConfigEntry { Name = "shop", Protocol = "http" },
            new ServiceConfigEntry { Name = "cart", Protocol = "http" },
            new ServiceResolverConfigEntry
            {
                Name = "shop",
                DefaultSubset = "v1",
                Subsets = SortedMap<ServiceResolverSubset>.Create(
                    [new("v1", new("Service.Meta.v == 1", false)), new("v2", new("Service.Meta.v == 2", false))]),
            },
            new ServiceResolverConfigEntry { Name = "cart", ConnectTimeoutNs = 7_000_000_000 },
            new ServiceResolverConfigEntry { Name = "old", Redirect = new("cart", "", "", "") },
            new ServiceSplitterConfigEntry { Name = "shop", Splits = [new(90, "", "v1", ""), new(10, "next", "", "")] },
            new ServiceSplitterConfigEntry { Name = "next", Splits = [new(50, "cart", "", ""), new(50, "old", "", "")] },
            new ServiceSplitterConfigEntry { Name = "cart", Splits = [new(99, "", "", ""), new(1, "old", "", "")] },
            new ServiceRouterConfigEntry
            {
                Name = "shop",
                Routes = [new(new(new() { PathPrefix = "/cart" }), new() { Service = "cart" })],
            },
        ];
        var results = new object?[1];
        for (int i = 0; i < entries.Length; i++)
        {
            var command = new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = entries[i] };
            var output = new ArrayBufferWriter<byte>();
            CommandCodec.Encode(command, output);
            _store.Apply([new LogEntry((ulong)i + 1, 1, EntryType.Command, output.WrittenMemory)], results);
            if (results[0] is not (true or null)) throw new InvalidOperationException($"{entries[i].EntryKind}: {results[0]}");
        }

        if (_store.Current.DiscoveryChain(_query, null).Value.Chain is not { Nodes.Count: >= 5 })
            throw new InvalidOperationException("no chain");
    }

    [GlobalCleanup]
    public void Dispose()
    {
        _timers.Dispose();
        GC.SuppressFinalize(this);
    }

    [Benchmark]
    public int Compile() => _store.Current.CompileChain(_query).Chain!.Nodes.Count;

    [Benchmark]
    public int ReadUnchanged() => _store.Current.DiscoveryChain(_query, null).Value.Chain!.Nodes.Count;
}
