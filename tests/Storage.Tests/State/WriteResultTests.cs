using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests envelopes, and the results that the state machine retains for writes with an ID.</summary>
public sealed class WriteResultTests : IDisposable
{
    private const long Minute = 60_000, Day = 24 * 60 * Minute;

    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    public void Retry_returns_the_first_result_also_from_a_snapshot(ulong fingerprint)
    {
        byte[] create = Wrap(Id(1, fingerprint), 0, Kv(KvsOp.Cas, "first"));
        byte[] failing = Wrap(Id(2, fingerprint), 0, Kv("bogus", ""));
        Assert.Equal(true, _fixture.ApplyRaw(create));
        object? error = Assert.IsType<ApplyError>(_fixture.ApplyRaw(failing));
        _fixture.Kv(KvsOp.Delete, "k");

        using var other = new StateFixture();
        other.Store.Restore(new MemoryStream(_fixture.Snapshot()));
        foreach (StateFixture fixture in (StateFixture[])[_fixture, other])
        {
            Assert.Equal(true, fixture.ApplyRaw(create));
            Assert.Equal(error, fixture.ApplyRaw(failing));
            Assert.Null(fixture.Get("k"));
        }

        Assert.Equal(_fixture.Snapshot(), other.Snapshot());
    }

    [Fact]
    public void Copies_in_one_batch_are_applied_once()
    {
        byte[] create = Wrap(Id(1), 0, Kv(KvsOp.Cas, "v"));
        object?[] results = new object?[2];
        _fixture.Store.Apply([new LogEntry(1, 1, EntryType.Command, create), new LogEntry(2, 1, EntryType.Command, create)], results);
        Assert.Equal([true, true], results);
        Assert.Equal(1UL, _fixture.Get("k")!.ModifyIndex);
    }

    [Fact]
    public void Key_of_a_different_request_is_rejected()
    {
        _fixture.ApplyRaw(Wrap(Id(1, fingerprint: 7), 0, Kv(KvsOp.Set, "a")));
        Assert.Equal(new ApplyError(RpcErrors.KeyReused), _fixture.ApplyRaw(Wrap(Id(1, fingerprint: 9), 0, Kv(KvsOp.Set, "b"))));
        Assert.Equal("a"u8.ToArray(), _fixture.Get("k")!.Value);
    }

    [Theory]
    [InlineData(0, Minute)]
    [InlineData(7, Day)]
    public void Results_expire_after_their_retention(ulong fingerprint, long retention)
    {
        Write(Id(1, fingerprint), 0);
        Write(Id(2, fingerprint), 0);
        Write(Id(3), retention - 1);
        Assert.True(IsRetained(Id(1, fingerprint)));
        Write(Id(4), retention);
        Assert.False(IsRetained(Id(1, fingerprint)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Attempt_that_stalls_beyond_the_retention_is_not_applied_after_its_retry(bool isFirstApplied)
    {
        WriteId retry = Id(1) with { Age = 1, MayBeApplied = true };
        if (isFirstApplied) Write(Id(1), 0);
        Write(retry, 0);
        for (ulong n = 2; n <= 4; n++) Write(Id(n), (long)n * Minute);
        _fixture.Kv(KvsOp.Delete, "k");
        _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));

        Assert.Null(Write(isFirstApplied ? retry : Id(1), 5 * Minute));
        Assert.Null(_fixture.Get("k"));
    }

    [Fact]
    public void Full_table_evicts_the_oldest_result_and_rejects_retries_that_it_cannot_recognize()
    {
        int count = WriteResults.KeyedLimits.Count;
        byte[] command = Kv(KvsOp.Delete, "");
        LogEntry[] batch =
        [
            .. Enumerable.Range(1, count + 1)
                .Select(n => new LogEntry((ulong)n, 1, EntryType.Command, Wrap(Id((ulong)n, 7), n / 10, command))),
        ];
        _fixture.Store.Apply(batch, new object?[batch.Length]);
        _fixture.Index = (ulong)batch.Length;
        Assert.Equal((false, true), (IsRetained(Id(1, 7)), IsRetained(Id(2, 7))));

        // The table now covers ten seconds.
        Assert.Equal(new ApplyError(RpcErrors.RetryTooOld), Write(Id(1, 7) with { Age = 10_000 }, count / 10));
        Assert.Null(_fixture.Get("k"));
        Assert.Null(Write(Id(999_999, 7) with { Age = 1000 }, count / 10));
        Assert.NotNull(_fixture.Get("k"));
    }

    [Fact]
    public void Results_are_bounded_in_size()
    {
        byte[] read = Encode(new TxnRequest { Ops = [new TxnOp { Kv = new(KvsOp.Get, StateFixture.Entry("k")) }] });
        _fixture.Kv(KvsOp.Set, "k", new string('x', WriteResultValue.MaxBytes + 1));
        Assert.IsType<TxnResponse>(_fixture.ApplyRaw(Wrap(Id(1), 0, read)));
        Assert.Equal(new ApplyError(RpcErrors.ResultNotRetained), _fixture.ApplyRaw(Wrap(Id(1), 0, read)));

        _fixture.Kv(KvsOp.Set, "k", new string('x', 1_000_000));
        for (ulong n = 2; n <= 36; n++) _fixture.ApplyRaw(Wrap(Id(n), 0, read));
        Assert.Equal((false, true), (IsRetained(Id(3)), IsRetained(Id(4))));
    }

    [Theory]
    [InlineData(2, 7)]
    [InlineData(3, 7)]
    [InlineData(3, 0)]
    public void Large_results_evict_only_their_owners_values_from_level_3_on(int level, ulong fingerprint)
    {
        SetLevel(level);
        byte[] read = Encode(new TxnRequest { Ops = [new TxnOp { Kv = new(KvsOp.Get, StateFixture.Entry("k")) }] });
        _fixture.Kv(KvsOp.Set, "k", new string('x', 1_000_000));
        for (ulong n = 1; n <= 40; n++) _fixture.ApplyRaw(Wrap(Id(n, fingerprint) with { Owner = n == 1 ? 1UL : 2 }, 0, read));

        _fixture.Store.WriteResults.TryGet(Id(1, fingerprint), out object? modest);
        _fixture.Store.WriteResults.TryGet(Id(2, fingerprint), out object? greedy);
        Assert.Equal(level == 3, modest is TxnResponse);
        Assert.Equal(level == 3 ? new ApplyError(RpcErrors.ResultNotRetained) : null, greedy);
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    [InlineData(3, 7)]
    public void Small_server_retains_fewer_values_but_recognizes_the_same_writes(int level, ulong fingerprint)
    {
        using var small = new StateFixture(new WriteResultMemory(RowBytes: 1 << 20, ValueBytes: 3 << 20));
        SetLevel(level);
        _fixture.Kv(KvsOp.Set, "k", new string('x', 1_000_000));
        small.Store.Restore(new MemoryStream(_fixture.Snapshot()));
        small.Index = _fixture.Index;
        byte[] read = Encode(new TxnRequest { Ops = [new TxnOp { Kv = new(KvsOp.Get, StateFixture.Entry("k")) }] });
        WriteId[] ids = [.. Enumerable.Range(1, 10).Select(n => Id((ulong)n, fingerprint))];

        foreach (WriteId id in ids) small.ApplyRaw(Wrap(id, 0, read));

        Assert.All(ids, id => Assert.True(small.Store.WriteResults.Contains(id)));
        Assert.Equal(
            ids[(level == 3 ? 7 : 0)..], ids.Where(id => small.Store.WriteResults.TryGet(id, out object? result) && result is TxnResponse));
    }

    [Fact]
    public void Results_are_crowded_from_their_share_until_the_next_row_expires()
    {
        using var small = new StateFixture(new WriteResultMemory(RowBytes: 2000, ValueBytes: 0));
        WriteResults results = small.Store.WriteResults;
        // An expired row stays as the oldest one.
        Send(1, clock: 0);
        for (ulong n = 2; n <= 10; n++) Send(n, 5 * Minute);
        Assert.False(results.AreCrowded);

        Send(11, (5 * Minute) + 1000);
        small.Time.Advance(TimeSpan.FromSeconds(58));
        Assert.True(results.AreCrowded);

        small.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(results.AreCrowded);
        Send(12, 6 * Minute);
        Assert.False(results.AreCrowded);

        void Send(ulong number, long clock) => small.ApplyRaw(Wrap(Id(number), clock, Kv(KvsOp.Set, "v")));
    }

    [Fact]
    public void Many_results_evict_only_their_owners_rows_from_level_3_on()
    {
        SetLevel(2);
        Write(Id(1, 7), 0);
        SetLevel(3);
        Write(Id(2, 7) with { Owner = 1 }, 0);
        int count = WriteResults.KeyedLimits.Count;
        byte[] command = Kv(KvsOp.Delete, "");
        LogEntry[] batch =
        [
            .. Enumerable.Range(3, count).Select(n =>
                new LogEntry(_fixture.Index + (ulong)n, 1, EntryType.Command, Wrap(Id((ulong)n, 7) with { Owner = 2 }, Minute, command))),
        ];
        _fixture.Store.Apply(batch, new object?[batch.Length]);
        _fixture.Index = batch[^1].Index;
        _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));
        Assert.Equal([true, true, false, false, true], Enumerable.Range(1, 5).Select(n => IsRetained(Id((ulong)n, 7))));

        // Only the owner whose rows were evicted cannot tell whether its retry was applied.
        Assert.Equal(new ApplyError(RpcErrors.RetryTooOld), Write(Id(3, 7) with { Owner = 2, Age = 1 }, Minute));
        Assert.Null(Write(Id(999_999, 7) with { Owner = 1, Age = 1 }, Minute));
    }

    [Fact]
    public void Server_that_restored_a_snapshot_evicts_the_same_results()
    {
        SetLevel(3);
        using var other = new StateFixture();
        var random = new Random(1);
        for (ulong n = 1; n <= 300; n++)
        {
            if (n % 60 == 1) other.Store.Restore(new MemoryStream(_fixture.Snapshot()));
            var origin = new CommandOrigin
            {
                WriteId = Id(n) with { Owner = (ulong)random.Next(4) },
                Clock = (long)n * 300,
                Reply = new byte[random.Next(4) * 250_000],
            };
            var command = new ArrayBufferWriter<byte>();
            CommandEnvelope.WriteHeader(origin, command);
            CommandCodec.Encode(new NoOpRequest(), command);
            other.Index = _fixture.Index;
            foreach (StateFixture fixture in (StateFixture[])[_fixture, other]) fixture.ApplyRaw(command.WrittenSpan.ToArray());
        }

        Assert.True(_fixture.Snapshot().AsSpan().SequenceEqual(other.Snapshot()));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Owners_do_not_reach_a_state_below_level_3(int conversion)
    {
        SetLevel(3);
        Write(Id(1, 7) with { Owner = 1 }, 0);
        using var converted = new MemoryStream();
        using (var state = new DowngradedState(new MemoryStream(_fixture.Snapshot()), conversion)) state.CopyTo(converted);
        Assert.Equal(conversion == 3, HasOwner(converted.ToArray()));

        // A converted snapshot has no level of its own.
        _fixture.Store.Restore(new MemoryStream(converted.ToArray()));
        SetLevel(2);
        Write(Id(2, 7) with { Owner = 1 }, 0);
        Assert.Equal((true, false), (IsRetained(Id(1, 7)), HasOwner(_fixture.Snapshot())));

        static bool HasOwner(byte[] snapshot) => snapshot.AsSpan().IndexOf("Owner"u8) >= 0;
    }

    [Fact]
    public void Failed_batch_retains_no_result()
    {
        byte[] truncated = [(byte)CommandType.Envelope, 0x81];
        LogEntry[] batch =
        [
            new(1, 1, EntryType.Command, Wrap(Id(1), 0, Kv(KvsOp.Set, "v"))),
            new(2, 1, EntryType.Command, truncated),
        ];
        Assert.Throws<FatalApplyException>(() => _fixture.Store.Apply(batch, new object?[2]));
        Assert.False(IsRetained(Id(1)));
    }

    [Fact]
    public void Failed_batch_evicts_no_result()
    {
        Write(Id(1), 0);
        Write(Id(2), 0);
        byte[] before = _fixture.Snapshot();
        LogEntry[] batch =
        [
            new(3, 1, EntryType.Command, Wrap(Id(3), Minute, Kv(KvsOp.Set, "v"))),
            new(4, 1, EntryType.Command, new byte[] { (byte)CommandType.Envelope, 0x81 }),
        ];
        Assert.Throws<FatalApplyException>(() => _fixture.Store.Apply(batch, new object?[2]));
        Assert.Equal((true, 0), (IsRetained(Id(1)), _fixture.Store.WriteResults.Clock));
        Assert.Equal(before, _fixture.Snapshot());
    }

    [Fact]
    public void Capture_keeps_its_results_while_they_expire_and_a_revert_brings_them_back()
    {
        const int Burst = 5000;
        for (ulong n = 1; n <= Burst; n++) Write(Id(n), 0);
        byte[] before = _fixture.Snapshot();
        IStateCapture capture = _fixture.Store.Capture();

        // So many results expire that the queue is shrunk.
        for (ulong n = Burst + 1; n <= Burst + 100; n++) Write(Id(n), Minute);
        Assert.Equal((false, true, true), (IsRetained(Id(Burst - 1)), IsRetained(Id(Burst)), IsRetained(Id(Burst + 1))));

        _fixture.Store.Replace(capture);
        Assert.Equal((true, false), (IsRetained(Id(1)), IsRetained(Id(Burst + 1))));
        Assert.True(before.AsSpan().SequenceEqual(_fixture.Snapshot()));
    }

    [Fact]
    public void Only_a_first_attempt_without_a_key_may_skip_the_log()
    {
        byte[] noOp = Kv(KvsOp.Delete, "");
        Assert.True(UnchangedCommands.TryGetResult(_fixture.State, Wrap(Id(1), 0, noOp), out _));
        Assert.False(UnchangedCommands.TryGetResult(_fixture.State, Wrap(Id(1) with { Age = 1 }, 0, noOp), out _));
        Assert.False(UnchangedCommands.TryGetResult(_fixture.State, Wrap(Id(1, fingerprint: 7), 0, noOp), out _));
    }

    [Theory]
    [InlineData(1, "skipped 1 idempotency keys that need state level 2")]
    [InlineData(2, "")]
    public void Converted_snapshot_keeps_keys_only_at_level_2(int level, string warning)
    {
        Write(Id(1), 0);
        Write(Id(2, fingerprint: 7), 0);
        using var converted = new DowngradedState(new MemoryStream(_fixture.Snapshot()), level);
        _fixture.Store.Restore(converted);
        Assert.Equal(warning, string.Concat(converted.Warnings));
        Assert.Equal((false, level == 2), (IsRetained(Id(1)), IsRetained(Id(2, fingerprint: 7))));
        Assert.Equal(0, converted.Level.Required.Level);
    }

    private static WriteId Id(ulong number, ulong fingerprint = 0) => new() { High = 1, Low = number, Fingerprint = fingerprint };

    private static byte[] Kv(string op, string value)
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new KvsRequest { Op = op, DirEnt = StateFixture.Entry("k", value) }, output);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Encode(TxnRequest request)
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(request, output);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Wrap(WriteId id, long clock, byte[] command)
    {
        var header = new ArrayBufferWriter<byte>();
        CommandEnvelope.WriteHeader(new CommandOrigin { WriteId = id, Clock = clock }, header);
        return [.. header.WrittenSpan, .. command];
    }

    private object? Write(WriteId id, long clock) => _fixture.ApplyRaw(Wrap(id, clock, Kv(KvsOp.Set, "v")));

    private void SetLevel(int level)
    {
        var output = new ArrayBufferWriter<byte>();
        var entry = new SystemMetadataEntry(SystemMetadataEntry.StateLevel, $"{level}");
        CommandCodec.Encode(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = entry }, output);
        _fixture.ApplyRaw(output.WrittenSpan.ToArray());
    }

    private bool IsRetained(WriteId id) => _fixture.Store.WriteResults.TryGet(id, out _);
}
