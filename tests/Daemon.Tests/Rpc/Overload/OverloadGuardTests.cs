using System.Net;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Overload;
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
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500);

    private readonly FakeTimeProvider _time = new();
    private readonly LogLines _log = new();
    private readonly Queue<Task<OverloadGuard.Slot?>> _reads = new();
    private readonly OverloadGuard _guard;

    public OverloadGuardTests() => _guard = new(new AgentConfig(), OpenAccess.Instance, cores: 8, _time, NoMetrics.Instance, _log);

    [Fact]
    public async Task Flood_that_delays_another_token_is_rejected_and_logged_at_a_limited_rate()
    {
        await FloodAsync(seconds: 15, other: Flooder with { Secret = "other" });
        Task<OverloadGuard.Slot?> late = EnterAsync(Flooder);
        Assert.False(late.IsCompleted);
        _time.Advance(OverloadGuard.RejectionDelay);
        Assert.Null(await late.WaitAsync(Until.Deadline));
        Assert.True(EnterAsync(Flooder with { Address = IPAddress.Loopback }).IsCompletedSuccessfully);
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

    [Fact]
    public async Task Disabling_the_protection_starts_all_waiting_reads()
    {
        await FloodAsync(seconds: 5, other: Flooder with { Secret = "other" });
        _guard.Reload(new LimitConfig { OverloadProtection = false });
        Assert.All(await Task.WhenAll(_reads).WaitAsync(Until.Deadline), static slot => Assert.NotNull(slot));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(_guard.IsCounting);
    }

    [Fact]
    public void Read_is_expensive_if_it_was_the_last_time()
    {
        var reads = new ExpensiveReads();
        var list = new KeyRequest { Key = "app/"u8.ToArray() };
        Assert.False(reads.Contains(list, "dc1"));
        reads.Record(list, Large);
        Assert.True(reads.Contains(new KeyRequest { Key = "app/"u8.ToArray(), Datacenter = "dc1" }, "dc1"));
        Assert.False(reads.Contains(new KeyRequest { Key = "app/1/"u8.ToArray() }, "dc1"));
        reads.Record(list, Large - 1);
        Assert.False(reads.Contains(list, "dc1"));
        reads.Record(new DcSpecificRequest { Filter = "slow", HasExpensiveFilter = true }, 2);
        Assert.True(reads.Contains(new DcSpecificRequest { Filter = "slow" }, "dc1"));
    }

    [Fact]
    public void Cached_remote_and_anti_entropy_reads_never_queue()
    {
        var reads = new ExpensiveReads();
        reads.Record(new DcSpecificRequest(), Large);
        reads.Record(new NodeSpecificRequest(), Large);
        Assert.True(reads.Contains(new DcSpecificRequest(), "dc1"));
        Assert.False(reads.Contains(new DcSpecificRequest { UseCache = true }, "dc1"));
        Assert.False(reads.Contains(new DcSpecificRequest { Datacenter = "dc2" }, "dc1"));
        Assert.False(reads.Contains(new NodeSpecificRequest(), "dc1"));
    }

    [Fact]
    public void Blocking_query_queues_only_with_the_index_that_was_recorded()
    {
        var reads = new ExpensiveReads();
        reads.Record(new DcSpecificRequest(), Large);
        reads.Record(new DcSpecificRequest { MinQueryIndex = 1 }, Large);
        Assert.True(reads.Contains(new DcSpecificRequest { MinQueryIndex = 1 }, "dc1"));
        Assert.False(reads.Contains(new DcSpecificRequest { MinQueryIndex = 2 }, "dc1"));
    }

    [Fact]
    public void Write_is_expensive_if_its_values_are_large_together()
    {
        var half = new DirEntry { Key = "k"u8.ToArray(), Value = new byte[ExpensiveWrites.ValueBytesMin / 2] };
        var set = new TxnOp { Kv = new TxnKvOp(KvsOp.Set, half) };
        var large = new KvsRequest { DirEnt = new DirEntry { Key = half.Key, Value = new byte[ExpensiveWrites.ValueBytesMin] } };
        Assert.False(ExpensiveWrites.Contains(new KvsRequest { DirEnt = half }, "dc1"));
        Assert.True(ExpensiveWrites.Contains(large, "dc1"));
        Assert.False(ExpensiveWrites.Contains(large with { Datacenter = "dc2" }, "dc1"));
        Assert.False(ExpensiveWrites.Contains(new TxnRequest { Ops = [set, new TxnOp()] }, "dc1"));
        Assert.True(ExpensiveWrites.Contains(new TxnRequest { Ops = [set, set] }, "dc1"));
    }

    private Task<OverloadGuard.Slot?> EnterAsync(Requester requester) => _guard.EnterAsync(requester).AsTask();

    /// <summary>Queues 200 reads, and completes four per second while a second requester sends short requests.</summary>
    private async Task FloodAsync(int seconds, Requester other)
    {
        for (int i = 0; i < 200; i++) _reads.Enqueue(EnterAsync(Flooder));
        for (int step = 0; step < seconds * 2; step++)
        {
            for (int i = 0; i < OverloadGuard.ContendedRate; i++) _guard.Count(other);
            _time.Advance(Step);
            for (int i = 0; i < 2; i++) (await _reads.Dequeue().WaitAsync(Until.Deadline))!.Release(hasSucceeded: true);
        }
    }
}
