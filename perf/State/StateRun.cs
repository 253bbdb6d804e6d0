using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Perf.State;

/// <summary>
/// Benchmarks a state store with many keys. All times are process CPU time, including GC, which other processes affect less than wall-clock
/// time.
/// </summary>
internal sealed class StateRun(int keys, int valueBytes, int rounds)
{
    /// <summary>The batch size that a server applies under load.</summary>
    private const int Batch = 512;

    private const int Commands = 4000 * Batch;
    private const int LongestValueHeader = 5;
    private const int KeysPerPrefix = 1000;

    /// <summary>Small enough to fit in one time slice on a busy machine, so the best round runs without preemption.</summary>
    private const int Reads = 4096;
    private const int Listings = 20;
    private const int ReadRounds = 100;

    private readonly StateStore _store = new(new WatchHub(new TimerWheel(TimeProvider.System)), TimeProvider.System);
    private readonly Random _random = new(1);
    private readonly object?[] _results = new object?[Batch];
    private ulong _index;

    /// <summary>Writes all keys in random order, as real clients would.</summary>
    public void Fill()
    {
        long before = Settled();
        int[] order = [.. Enumerable.Range(0, keys)];
        _random.Shuffle(order);
        foreach (int[] batch in order.Chunk(Batch)) _store.Apply(Array.ConvertAll(batch, Entry), _results.AsSpan(0, batch.Length));
        order = [];
        long bytes = Settled() - before;
        Report("memory of the keys", $"{bytes / 1e6:F0} MB", $"{bytes / keys} bytes a key, {Environment.WorkingSet / 1e6:F0} MB resident");
    }

    /// <summary>
    /// Updates existing keys for long enough that every round includes full GCs. One batch of commands is reused, so all garbage comes from
    /// the state store.
    /// </summary>
    public void Apply()
    {
        LogEntry[] batch = [.. Enumerable.Range(0, Batch).Select(_ => Entry(0))];
        int key = batch[0].Data.Span.IndexOf(GetKey(0));
        int value = batch[0].Data.Span.IndexOf("Value"u8) + "Value"u8.Length + LongestValueHeader;
        TimeSpan longest = TimeSpan.Zero;
        TimeSpan best = Best(() =>
        {
            for (int done = 0; done < Commands; done += Batch)
            {
                foreach (ref LogEntry entry in batch.AsSpan())
                {
                    Span<byte> command = MemoryMarshal.AsMemory(entry.Data).Span;
                    WriteKey(_random.Next(keys), command[key..]);
                    BinaryPrimitives.WriteUInt64LittleEndian(command[value..], ++_index);
                    entry = entry with { Index = _index };
                }

                long start = Stopwatch.GetTimestamp();
                _store.Apply(batch, _results);
                if (Stopwatch.GetElapsedTime(start) is var taken && taken > longest) longest = taken;
            }
        });
        Report("commands applied", $"{Commands / best.TotalSeconds:N0} /s", $"{best.TotalMicroseconds / Commands:F2} us each");
        Report("the longest batch of them", $"{longest.TotalMilliseconds:F0} ms", $"{Environment.WorkingSet / 1e6:F0} MB resident");
    }

    public void Read()
    {
        byte[][] names = [.. Enumerable.Range(0, Reads).Select(_ => GetKey(_random.Next(keys)))];
        ulong sum = 0;
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        TimeSpan one = Best(ReadRounds * rounds, () =>
        {
            ClusterState state = _store.Current;
            foreach (byte[] name in names) sum += state.KvGet(name, null)!.Value.ModifyIndex;
        });
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        Report("one key read", $"{one.TotalNanoseconds / Reads:F0} ns", $"{allocated / Reads / ReadRounds / rounds} bytes allocated");
        TimeSpan prefix = Best(ReadRounds * rounds, () =>
        {
            for (int i = 0; i < Listings; i++)
            {
                ReadOnlySpan<byte> name = names[_random.Next(Reads)].AsSpan(0, PrefixLength);
                sum += _store.Current.KvPrefixIndex(name);
                foreach (KvRow entry in _store.Current.KvWalk(name, null)) sum += entry.Flags;
            }
        });
        Report($"prefix of {KeysPerPrefix} keys listed", $"{prefix.TotalMicroseconds / Listings:F0} us", sum > 0 ? "" : "nothing found");
        ReadDictionary(names);
    }

    /// <summary>Measures a baseline: reading the same keys from a plain dictionary.</summary>
    private void ReadDictionary(byte[][] names)
    {
        var all = new Dictionary<byte[], DirEntry>(keys, new KeyComparer());
        foreach (KvRow entry in _store.Current.KvWalk(default, null)) all.Add(entry.GetKeyArray(), entry.ToEntry());
        ulong sum = 0;
        TimeSpan one = Best(ReadRounds * rounds, () =>
        {
            foreach (byte[] name in names) sum += all[name].ModifyIndex;
        });
        Report("one read from a plain dictionary", $"{one.TotalNanoseconds / Reads:F0} ns", sum > 0 ? "" : "nothing found");
    }

    public void SaveAndRestore()
    {
        using var stream = new MemoryStream();
        TimeSpan saved = Best(() =>
        {
            stream.Position = 0;
            _store.Capture().WriteTo(stream, CancellationToken.None);
        });
        Report("saved", $"{saved.TotalMilliseconds:F0} ms", $"{stream.Length / 1e6:F0} MB");
        TimeSpan restored = Best(() =>
        {
            stream.Position = 0;
            using var timers = new TimerWheel(TimeProvider.System);
            new StateStore(new WatchHub(timers), TimeProvider.System).Restore(stream);
        });
        Report("restored into an empty server", $"{restored.TotalMilliseconds:F0} ms", "");
        long before = Settled();
        stream.Position = 0;
        IStateCapture held = _store.Capture();
        _store.Restore(stream);
        Report("restored over the same keys", $"{(Settled() - before) / 1e6:F0} MB more", "while the state before it can be taken back");
        GC.KeepAlive(held);
    }

    /// <summary>Returns a key of the form <c>app/42/…</c>, with 1,000 keys per prefix.</summary>
    private static byte[] GetKey(int number)
    {
        byte[] key = [.. "app/000000/0000"u8];
        WriteKey(number, key);
        return key;
    }

    private static void WriteKey(int number, Span<byte> key)
    {
        WriteDigits(number / KeysPerPrefix, key["app/".Length..(PrefixLength - 1)]);
        WriteDigits(number % KeysPerPrefix, key.Slice(PrefixLength, "0000".Length));
    }

    private static void WriteDigits(int number, Span<byte> digits)
    {
        for (int i = digits.Length - 1; i >= 0; i--, number /= 10) digits[i] = (byte)('0' + (number % 10));
    }

    private static int PrefixLength => "app/000000/".Length;

    /// <summary>Collects all garbage, and returns the size of the heap.</summary>
    public static long Settled()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return GC.GetTotalMemory(forceFullCollection: true);
    }

    private static void Report(string what, string figure, string detail) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what,-32} {figure,16}  {detail}"));

    private TimeSpan Best(Action action) => Best(rounds, action);

    private static TimeSpan Best(int times, Action action)
    {
        TimeSpan best = TimeSpan.MaxValue;
        for (int round = 0; round < times; round++)
        {
            TimeSpan start = Environment.CpuUsage.TotalTime;
            action();
            TimeSpan taken = Environment.CpuUsage.TotalTime - start;
            if (taken < best) best = taken;
        }

        return best;
    }

    private LogEntry Entry(int number)
    {
        byte[] value = new byte[valueBytes];
        _random.NextBytes(value);
        var output = new ArrayBufferWriter<byte>(256);
        var entry = new DirEntry { Key = GetKey(number), Value = value };
        CommandCodec.Encode(new KvsRequest { Datacenter = "dc1", Op = KvsOp.Set, DirEnt = entry }, output);
        return new LogEntry(++_index, 1, EntryType.Command, output.WrittenSpan.ToArray());
    }
}
