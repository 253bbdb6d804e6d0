using System.Net;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Rpc.Overload;

/// <summary>Tests the guard on a fake clock, and the prediction of expensive requests.</summary>
public sealed class OverloadGuardTests
{
    private const int Large = ExpensiveReads.ResponseBytesMin;

    private static readonly Requester Flooder = new(IPAddress.Parse("10.0.0.7"), "s3cr3t");
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);

    private readonly FakeTimeProvider _time = new();
    private readonly LogLines _log = new();
    private readonly Queue<Task<OverloadGuard.Permit?>> _reads = new();
    private readonly OverloadGuard _guard;

    public OverloadGuardTests() => _guard = new(new AgentConfig(), OpenAccess.Instance, cores: 8, _time, NoMetrics.Instance, _log);

    [Fact]
    public async Task Flood_that_delays_another_token_is_rejected_and_logged_at_a_limited_rate()
    {
        await FloodAsync(seconds: 15, other: Flooder with { Secret = "other" });
        Task<OverloadGuard.Permit?> late = EnterAsync(Flooder);
        Assert.False(late.IsCompleted);
        _time.Advance(OverloadGuard.RejectionDelay);
        Assert.Null(await late.WaitAsync(Until.Deadline));
        Assert.False((await EnterAsync(Flooder with { Address = IPAddress.Loopback }).WaitAsync(Until.Deadline))!.HasWaited);
        Assert.Equal(2, _log.Lines.Count);
        Assert.All(_log.Lines, static line => Assert.Contains("client=10.0.0.7 ", line, StringComparison.Ordinal));
        Assert.All(_log.Lines, static line => Assert.DoesNotContain(Flooder.Secret, line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Own_requests_do_not_count_against_a_client()
    {
        await FloodAsync(seconds: 15, other: Flooder);
        _reads.Enqueue(EnterAsync(Flooder));
        Assert.Equal((false, 0L), _guard.GetBacklogs().Select(static backlog => (backlog.IsThrottled, backlog.Rejected)).Single());
        Assert.Empty(_log.Lines);
    }

    [Theory]
    [InlineData(false, 90, false)]
    [InlineData(true, 90, false)]
    [InlineData(false, 200, true)]
    [InlineData(true, 200, true)]
    public async Task Writer_is_throttled_only_if_small_requests_take_much_longer_than_a_commit(bool writes, int latency, bool isThrottled)
    {
        var cost = new RequestCost(RequestKind.Write, 150_000);
        Task<OverloadGuard.Permit?>[] permits = [.. Enumerable.Range(0, 64).Select(_ => _guard.EnterAsync(Flooder, cost).AsTask())];
        Assert.All(permits, static permit => Assert.True(permit.IsCompletedSuccessfully));
        Requester other = Flooder with { Secret = "other" };
        _time.Advance(TimeSpan.FromMilliseconds(40));
        foreach (Task<OverloadGuard.Permit?> permit in permits[..40])
        {
            (await permit)!.Release(hasSucceeded: true);
            OverloadGuard.Timing? timing = _guard.StartTiming(other, writes ? new TxnRequest { Ops = [] } : new KeyRequest());
            _time.Advance(TimeSpan.FromMilliseconds(latency));
            timing?.Stop();
            for (int i = 0; i < ContentionMeter.RequestsMin; i++) _guard.Count(other);
        }

        Assert.Equal(isThrottled, _guard.GetBacklogs() is [{ IsThrottled: true }]);
    }

    [Fact]
    public async Task Flood_is_not_throttled_while_timers_are_punctual()
    {
        for (int i = 0; i < 200; i++) _reads.Enqueue(EnterAsync(Flooder));
        for (int step = 1; step <= 500; step++)
        {
            _guard.Count(Flooder with { Secret = "other" });
            _time.Advance(OverloadGuard.ProbeInterval);
            if (step % 10 == 0) (await _reads.Dequeue().WaitAsync(Until.Deadline))!.Release(hasSucceeded: true);
        }

        Assert.False(Assert.Single(_guard.GetBacklogs()).IsThrottled);
    }

    [Fact]
    public async Task Disabling_the_protection_starts_all_waiting_reads()
    {
        await FloodAsync(seconds: 5, other: Flooder with { Secret = "other" });
        _guard.Reload(new LimitConfig { OverloadProtection = false });
        Assert.All(await Task.WhenAll(_reads).WaitAsync(Until.Deadline), static permit => Assert.NotNull(permit));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(_guard.IsCounting);
    }

    [Fact]
    public void Read_is_expensive_if_it_was_the_last_time()
    {
        var reads = new ExpensiveReads();
        var list = new KeyRequest { Key = "app/"u8.ToArray() };
        Assert.Null(reads.Predict(list, "dc1"));
        reads.Record(list, Large);
        Assert.NotNull(reads.Predict(new KeyRequest { Key = "app/"u8.ToArray(), Datacenter = "dc1" }, "dc1"));
        Assert.Null(reads.Predict(new KeyRequest { Key = "app/1/"u8.ToArray() }, "dc1"));
        reads.Record(list, Large - 1);
        Assert.Null(reads.Predict(list, "dc1"));
        reads.Record(new DcSpecificRequest { Filter = "slow", HasExpensiveFilter = true }, 2);
        Assert.NotNull(reads.Predict(new DcSpecificRequest { Filter = "slow" }, "dc1"));
    }

    [Fact]
    public void Changes_history_and_transactions_are_predicted_by_their_keys()
    {
        Func<byte[], QueryRequest>[] kinds =
        [
            static key => new KvChangesRequest { Key = key, Recurse = true },
            static key => new HealthChangesRequest { ServiceName = Convert.ToHexString(key) },
            static key => new KvHistoryQuery { Key = key, Recurse = true },
            static key => new TxnReadRequest { Ops = [new TxnOp { Kv = new(KvsOp.GetTree, new DirEntry { Key = key }) }] },
        ];
        foreach (Func<byte[], QueryRequest> create in kinds)
        {
            var reads = new ExpensiveReads();
            reads.Record(create([1]), Large);
            reads.Record(create([2]), 100);
            Assert.Equal(new RequestCost(RequestKind.Read, Large), reads.Predict(create([1]), "dc1"));
            Assert.Null(reads.Predict(create([2]), "dc1"));
        }
    }

    [Fact]
    public void Cached_remote_and_anti_entropy_reads_never_queue()
    {
        var reads = new ExpensiveReads();
        reads.Record(new DcSpecificRequest(), Large);
        reads.Record(new NodeSpecificRequest(), Large);
        Assert.NotNull(reads.Predict(new DcSpecificRequest(), "dc1"));
        Assert.Null(reads.Predict(new DcSpecificRequest { UseCache = true }, "dc1"));
        Assert.Null(reads.Predict(new DcSpecificRequest { Datacenter = "dc2" }, "dc1"));
        Assert.Null(reads.Predict(new NodeSpecificRequest(), "dc1"));
    }

    [Fact]
    public void Blocking_query_queues_only_with_the_index_that_was_recorded()
    {
        var reads = new ExpensiveReads();
        reads.Record(new DcSpecificRequest(), Large);
        reads.Record(new DcSpecificRequest { MinQueryIndex = 1 }, Large);
        Assert.NotNull(reads.Predict(new DcSpecificRequest { MinQueryIndex = 1 }, "dc1"));
        Assert.Null(reads.Predict(new DcSpecificRequest { MinQueryIndex = 2 }, "dc1"));
    }

    [Fact]
    public void Write_is_expensive_if_its_values_are_large_together()
    {
        var half = new DirEntry { Key = "k"u8.ToArray(), Value = new byte[RequestCost.WriteBytesMin / 2] };
        var set = new TxnOp { Kv = new TxnKvOp(KvsOp.Set, half) };
        var large = new KvsRequest { DirEnt = new DirEntry { Key = half.Key, Value = new byte[RequestCost.WriteBytesMin] } };
        Assert.Null(KvsMethods.Apply.PredictCost(new KvsRequest { DirEnt = half }, "dc1"));
        Assert.NotNull(KvsMethods.Apply.PredictCost(large, "dc1"));
        Assert.Null(KvsMethods.Apply.PredictCost(large with { Datacenter = "dc2" }, "dc1"));
        Assert.Null(TxnMethods.Apply.PredictCost(new TxnRequest { Ops = [set, new TxnOp()] }, "dc1"));
        Assert.NotNull(TxnMethods.Apply.PredictCost(new TxnRequest { Ops = [set, set] }, "dc1"));
    }

    private Task<OverloadGuard.Permit?> EnterAsync(Requester requester) =>
        _guard.EnterAsync(requester, new RequestCost(RequestKind.Read, Large)).AsTask();

    /// <summary>Queues 200 reads, and completes four per second while a second requester is active and the timer runs late.</summary>
    private async Task FloodAsync(int seconds, Requester other)
    {
        for (int i = 0; i < 200; i++) _reads.Enqueue(EnterAsync(Flooder));
        for (int step = 0; step < seconds * 4; step++)
        {
            for (int i = 0; i < ContentionMeter.RequestsMin; i++) _guard.Count(other);
            _time.Advance(Step);
            (await _reads.Dequeue().WaitAsync(Until.Deadline))!.Release(hasSucceeded: true);
        }
    }
}
