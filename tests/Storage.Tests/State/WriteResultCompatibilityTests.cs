using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>
/// Pins the log entries, results and snapshots of a workload that reaches the limits of retained keys at state levels 2 and 3. The hash
/// comes from an earlier release. If it changes, servers of different releases disagree about which writes they have applied.
/// </summary>
[Trait("Suite", "Long")]
public sealed class WriteResultCompatibilityTests : IDisposable
{
    private readonly StateFixture _fixture = new();
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ArrayBufferWriter<byte> _command = new();
    private readonly List<LogEntry> _batch = [];
    private readonly Random _random = new(1);

    public void Dispose()
    {
        _fixture.Dispose();
        _hash.Dispose();
    }

    [Fact]
    public void Workload_has_the_same_effect_as_in_earlier_releases()
    {
        AddLevel(2);
        long clock = 0;
        for (int n = 1; n <= 400_000; n++)
        {
            if (n == 180_000) AddLevel(3);
            clock += n % 90_000 == 0 ? 70_000 : n == 390_000 ? 86_395_000 : _random.Next(2);
            AddWrite(n, clock);
            if (_random.Next(8) == 0) ApplyBatch();
            if (n % 50_000 != 0) continue;
            ApplyBatch();
            byte[] snapshot = _fixture.Snapshot();
            _hash.AppendData(snapshot);
            if (n % 150_000 == 0) _fixture.Store.Restore(new MemoryStream(snapshot));
        }

        Assert.Equal("3E476EFBF3DA4340", Convert.ToHexString(_hash.GetCurrentHash(), 0, 8));
    }

    private void AddWrite(int n, long clock)
    {
        ulong low = (ulong)(_random.Next(10) == 0 ? _random.Next(n) : n);
        var id = new WriteId
        {
            High = 1,
            Low = low,
            Fingerprint = low % 4 != 0 ? 7UL : 0,
            Owner = low % 7 * (low % 5),
            Age = _random.Next(10) == 0 ? _random.Next(200_000) : 0,
            MayBeApplied = _random.Next(10) == 0,
        };
        byte[]? reply = _random.Next(1500) == 0 ? new byte[_random.Next(1, 900_000)] : null;
        if (reply is not null) WriteResultValue.Evicted.CopyTo(reply, 0);
        // Without large results, the queue reaches its limit on the count.
        if (n is > 20_000 and < 180_000) reply = null;
        CommandEnvelope.WriteHeader(new CommandOrigin { WriteId = id, Clock = clock, Reply = reply, UnixMilliseconds = n }, _command);
        CommandCodec.Encode(new NoOpRequest(), _command);
        _hash.AppendData(_command.WrittenSpan);
        AddCommand();
    }

    private void AddLevel(int level)
    {
        var entry = new SystemMetadataEntry(SystemMetadataEntry.StateLevel, $"{level}");
        CommandCodec.Encode(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = entry }, _command);
        AddCommand();
    }

    private void AddCommand()
    {
        _batch.Add(new LogEntry(++_fixture.Index, 1, EntryType.Command, _command.WrittenSpan.ToArray()));
        _command.ResetWrittenCount();
    }

    private void ApplyBatch()
    {
        object?[] results = new object?[_batch.Count];
        _fixture.Store.Apply([.. _batch], results);
        _batch.Clear();
        foreach (object? result in results) _hash.AppendData(Encoding.UTF8.GetBytes($"{result};"));
    }
}
