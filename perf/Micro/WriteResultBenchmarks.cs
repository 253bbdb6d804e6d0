using System.Buffers;
using BenchmarkDotNet.Attributes;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Perf.Micro;

/// <summary>Measures what a write ID adds to applying a command, at a steady rate at which each write expires one result.</summary>
[MemoryDiagnoser]
public class WriteResultBenchmarks : IDisposable
{
    private const int Batch = 16;
    private const long RetentionMilliseconds = 60_000;

    private readonly TimerWheel _timers = new(TimeProvider.System);
    private readonly ArrayBufferWriter<byte> _commands = new(Batch * 128);
    private readonly NoOpRequest _request = new();
    private readonly object?[] _results = new object?[Batch];
    private readonly LogEntry[] _batch = new LogEntry[Batch];
    private StateStore _store = null!;
    private ulong _index;

    /// <summary>The number of retained results.</summary>
    [Params(1_000, 400_000)]
    public int Results { get; set; }

    [GlobalSetup]
    public void Setup()
    {
        _store = new StateStore(new WatchHub(_timers), TimeProvider.System);
        for (int i = 0; i < Results; i += Batch) RetainAndExpire();
    }

    [GlobalCleanup]
    public void Dispose()
    {
        _timers.Dispose();
        GC.SuppressFinalize(this);
    }

    [Benchmark(OperationsPerInvoke = Batch)]
    public ulong RetainAndExpire()
    {
        _commands.ResetWrittenCount();
        for (int i = 0; i < Batch; i++)
        {
            int start = _commands.WrittenCount;
            var id = new WriteId { High = 1, Low = ++_index };
            var origin = new CommandOrigin { WriteId = id, Clock = (long)_index * RetentionMilliseconds / Results };
            CommandEnvelope.WriteHeader(origin, _commands);
            CommandCodec.Encode(_request, _commands);
            _batch[i] = new LogEntry(_index, 1, EntryType.Command, _commands.WrittenMemory[start..]);
        }

        _store.Apply(_batch, _results);
        return _index;
    }
}
