using BenchmarkDotNet.Attributes;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Perf.Micro;

/// <summary>Measures FSM batches and hot read paths with the table sizes of a large cluster.</summary>
[MemoryDiagnoser]
public class StateBenchmarks : IDisposable
{
    private const int Batch = 64;

    private readonly TimerWheel _timers = new(TimeProvider.System);
    private readonly object?[] _results = new object?[Batch];
    private readonly LogEntry[] _batch = new LogEntry[Batch];
    private readonly KvsRequest _write = Samples.Set("app/42/42", 64, flags: 1);
    private StateStore _store = null!;
    private byte[][] _keys = [];
    private ulong _index;
    private int _next;

    [Params(1_000, 100_000)]
    public int Keys { get; set; }

    [GlobalSetup]
    public void Setup()
    {
        _store = new StateStore(new WatchHub(_timers), TimeProvider.System);
        _keys = [.. Enumerable.Range(0, Keys).Select(i => System.Text.Encoding.ASCII.GetBytes($"app/{i % 100}/{i}"))];
        _index = Samples.Fill(_store, _keys);
    }

    [GlobalCleanup]
    public void Dispose()
    {
        _timers.Dispose();
        GC.SuppressFinalize(this);
    }

    [Benchmark]
    public ulong GetKey()
    {
        _next = (_next + 7919) % _keys.Length;
        return _store.Current.KvGet(_keys[_next], null)!.Value.ModifyIndex;
    }

    [Benchmark]
    public int ListPrefix()
    {
        int count = 0;
        foreach (KvRow entry in _store.Current.KvWalk("app/42/"u8, null)) count += entry.Key.Length;
        return count;
    }

    [Benchmark(OperationsPerInvoke = Batch)]
    public ulong ApplyWrites()
    {
        for (int i = 0; i < Batch; i++)
        {
            _next = (_next + 7919) % _keys.Length;
            _batch[i] = Samples.Entry(++_index, _keys[_next], (int)_index);
        }

        _store.Apply(_batch, _results);
        return _index;
    }

    /// <summary>Measures the no-op check that runs for every write.</summary>
    [Benchmark]
    public int LookForChange() => UnchangedCommands.IsLikely(_store.Current, _write) ? 1 : 0;

    [Benchmark]
    public int HealthOfService() => _store.Current.CheckServiceNodes(Samples.Service, null).Value.Count;
}
