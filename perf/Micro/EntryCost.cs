using System.Buffers;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Perf.Micro;

/// <summary>
/// Measures the memory of config entries relative to their encoded size, and the CPU time of a discovery chain. Run with <c>entries</c>.
/// </summary>
internal static class EntryCost
{
    private const int Services = 1000;

    public static void Run()
    {
        MeasureMemory();
        using var chains = new DiscoveryChainBenchmarks();
        chains.Setup();
        MeasureTime("compiling a chain of ten entries", chains.Compile, 200_000);
        MeasureTime("reading it unchanged", chains.ReadUnchanged, 2_000_000);
    }

    private static void MeasureMemory()
    {
        using var timers = new TimerWheel(TimeProvider.System);
        // Warm up, to exclude one-time allocations.
        Fill(new StateStore(new WatchHub(timers), TimeProvider.System), 1);
        var store = new StateStore(new WatchHub(timers), TimeProvider.System);
        long before = GC.GetTotalMemory(forceFullCollection: true);
        (ulong count, long logged, long json) = Fill(store, Services);
        double held = GC.GetTotalMemory(forceFullCollection: true) - before;
        GC.KeepAlive(store);
        Console.WriteLine(
            $"{count} entries hold {held} bytes: {held / logged:F2} times their {logged} in the log, {held / json:F2} times their JSON");
    }

    private static (ulong Count, long Logged, long Json) Fill(StateStore store, int services)
    {
        (ulong count, long logged, long json) = (0, 0, 0);
        var results = new object?[1];
        foreach (IConfigEntry entry in Enumerable.Range(0, services).SelectMany(static i => GetEntries($"service-{i}")))
        {
            var output = new ArrayBufferWriter<byte>();
            CommandCodec.Encode(new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = entry }, output);
            store.Apply([new LogEntry(++count, 1, EntryType.Command, output.WrittenMemory)], results);
            if (results[0] is not (true or null)) throw new InvalidOperationException($"{entry.EntryKind}: {results[0]}");
            logged += output.WrittenCount;
            using var writer = new Utf8JsonWriter(Stream.Null);
            ConfigEntryJson.Write(writer, entry);
            json += writer.BytesCommitted + writer.BytesPending;
        }

        return (count, logged, json);
    }

    private static IConfigEntry[] GetEntries(string name) =>
    [
        new ServiceConfigEntry { Kind = "service-defaults", Name = name, Protocol = "http" },
        new ServiceResolverConfigEntry
        {
            Kind = "service-resolver",
            Name = name,
            Subsets = SortedMap<ServiceResolverSubset>.Create(
                [new("v1", new("Service.Meta.v == 1", false)), new("v2", new("Service.Meta.v == 2", false))]),
        },
        new ServiceSplitterConfigEntry { Kind = "service-splitter", Name = name, Splits = [new(90, "", "v1", ""), new(10, "", "v2", "")] },
        new ServiceRouterConfigEntry
        {
            Kind = "service-router",
            Name = name,
            Routes = [new(new(new() { PathPrefix = "/next" }), new() { ServiceSubset = "v2" })],
        },
        new ServiceIntentionsConfigEntry
        {
            Kind = "service-intentions",
            Name = name,
            Sources = [new() { Name = $"caller-of-{name}", Action = "allow", Type = "consul", Precedence = 9 }],
        },
    ];

    private static void MeasureTime(string what, Func<int> work, int count)
    {
        for (int i = 0; i < count; i++) work();
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        TimeSpan start = Environment.CpuUsage.TotalTime;
        for (int i = 0; i < count; i++) work();
        double each = (Environment.CpuUsage.TotalTime - start).TotalMicroseconds / count;
        Console.WriteLine($"{what}: {each:F2} µs of processor time, {(GC.GetAllocatedBytesForCurrentThread() - allocated) / count} bytes");
    }
}
