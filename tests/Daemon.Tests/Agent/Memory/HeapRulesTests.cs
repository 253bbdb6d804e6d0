using Consul.Fast.Daemon.Agent.Memory;

namespace Consul.Fast.Daemon.Tests.Agent.Memory;

public sealed class HeapRulesTests
{
    private const long MiB = 1L << 20;
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(15);
    private HeapRules _rules = new(TimeSpan.FromSeconds(5));
    private long _allocated;
    private int _fullCollections;
    private TimeSpan _cpu;

    [Fact]
    public void Memory_of_deleted_data_is_returned_to_the_OS()
    {
        Settle(committed: 700, live: 690);
        Assert.Equal(Enumerable.Repeat(HeapAction.Nothing, 7), EvaluateMany(7, committed: 700, live: 690));
        Assert.Equal(HeapAction.Collect, Evaluate(committed: 700, live: 690));
        _fullCollections++;
        Assert.Equal(HeapAction.Trim, Evaluate(committed: 700, live: 30));
        _fullCollections++;
        Assert.Equal(Enumerable.Repeat(HeapAction.Nothing, 50), EvaluateMany(50, committed: 31, live: 30));
    }

    [Fact]
    public void Small_heap_is_left_alone()
    {
        Settle(committed: 25, live: 10);
        Assert.All(EvaluateMany(200, committed: 40, live: 10), Expect(HeapAction.Nothing));
    }

    [Fact]
    public void Peak_is_collected_as_soon_as_the_load_has_passed()
    {
        Settle(committed: 25, live: 10);
        Assert.Equal(HeapAction.Nothing, Evaluate(committed: 500, live: 450, allocated: 900, shareOfCore: 0.5));
        Assert.Equal(HeapAction.Collect, Evaluate(committed: 500, live: 450, allocated: 1, shareOfCore: 0.02));
        _fullCollections++;
        Assert.Equal(HeapAction.Trim, Evaluate(committed: 450, live: 60, allocated: 1, shareOfCore: 0.02));
    }

    [Fact]
    public void Busy_agent_with_little_live_data_is_trimmed_once_its_load_needs_no_full_GCs()
    {
        Settle(committed: 25, live: 10);
        _fullCollections += 5;
        Assert.Equal(HeapAction.Nothing, Evaluate(committed: 70, live: 40, allocated: 900, shareOfCore: 0.5));
        Assert.Equal(HeapAction.Collect, Evaluate(committed: 70, live: 40, allocated: 900, shareOfCore: 0.5));
        _fullCollections++;
        Assert.Equal(HeapAction.Trim, Evaluate(committed: 70, live: 8, allocated: 900, shareOfCore: 0.5));
        _fullCollections++;
        for (int i = 0; i < 20; i++) Assert.Equal(HeapAction.Nothing, Evaluate(committed: 20, live: 9, allocated: 900, shareOfCore: 0.5));
    }

    [Fact]
    public void Small_idle_agent_trims_when_garbage_has_accumulated()
    {
        Assert.Equal(HeapAction.Trim, Evaluate(committed: 5, live: 2, allocated: 4));
        Assert.Equal(HeapAction.Nothing, Evaluate(committed: 5, live: 2));
        Assert.Equal(HeapAction.Nothing, Evaluate(committed: 9, live: 2, allocated: 1));
        Assert.Equal(HeapAction.Trim, Evaluate(committed: 9, live: 2));
        Assert.Equal(
            [HeapAction.Nothing, HeapAction.Nothing, HeapAction.Trim, HeapAction.Nothing],
            Enumerable.Range(0, 4).Select(_ => Evaluate(committed: 3, live: 2, allocated: 0.2)));
    }

    [Fact]
    public void Idle_agent_with_live_data_is_not_paused_for_a_trim()
    {
        Assert.Equal(HeapAction.Collect, Evaluate(committed: 40, live: 0, allocated: 30));
        Assert.All(EvaluateMany(20, committed: 40, live: 30), Expect(HeapAction.Nothing));
    }

    [Fact]
    public void Heap_under_load_keeps_its_headroom()
    {
        _fullCollections++;
        Assert.Equal(HeapAction.Trim, Evaluate(committed: 300, live: 40, allocated: 50));
        Assert.Equal(HeapAction.Nothing, Evaluate(committed: 300, live: 40, allocated: 100));
    }

    [Fact]
    public void Busy_agent_is_paused_only_when_much_memory_is_wasted()
    {
        Settle(committed: 200, live: 190);
        Assert.Equal(HeapAction.Nothing, Evaluate(committed: 230, live: 100, allocated: 20, shareOfCore: 0.3));
        Assert.Equal(HeapAction.Nothing, Evaluate(committed: 230, live: 100, shareOfCore: 0.02));
        Assert.Equal(HeapAction.Nothing, Evaluate(committed: 230, live: 100, shareOfCore: 0.3));
        Assert.Equal(HeapAction.Collect, Evaluate(committed: 230, live: 100, shareOfCore: 0.3));
        Assert.Equal(HeapAction.Collect, Evaluate(committed: 1000, live: 300, allocated: 300, shareOfCore: 0.3));
        Assert.Equal(HeapAction.Trim, Evaluate(committed: 230, live: 100, shareOfCore: 0.005));
        Assert.Equal(HeapAction.Trim, Evaluate(committed: 700, live: 30, shareOfCore: 0.3));
    }

    [Fact]
    public void Large_heap_is_never_trimmed_and_rarely_collected()
    {
        Settle(committed: 9000, live: 2000);
        HeapAction[] actions = [.. EvaluateMany(4 * 60, committed: 9000, live: 2000)];
        Assert.DoesNotContain(HeapAction.Trim, actions);
        Assert.Equal((4 * 4) - 1, Array.IndexOf(actions, HeapAction.Collect));
    }

    [Theory]
    [InlineData(1, 62)]
    [InlineData(3, 187)]
    [InlineData(5, 250)]
    [InlineData(10, 250)]
    public void Heartbeat_timeout_limits_the_heap_that_is_trimmed(int timeoutSeconds, int largestLive)
    {
        _rules = new HeapRules(TimeSpan.FromSeconds(timeoutSeconds));
        HeapAction[] actions = EvaluateMany(40, committed: 2000, live: largestLive + 1);
        Assert.DoesNotContain(HeapAction.Trim, actions);
        Assert.Contains(HeapAction.Collect, actions);
        Assert.Equal(HeapAction.Trim, Evaluate(committed: 2000, live: largestLive));
    }

    [Fact]
    public void Full_GCs_by_the_runtime_postpone_forced_ones()
    {
        Settle(committed: 100, live: 90);
        for (int minute = 0; minute < 20; minute++)
        {
            Assert.All(EvaluateMany(3, committed: 100, live: 90), Expect(HeapAction.Nothing));
            _fullCollections++;
        }
    }

    [Fact]
    public void Heap_statistics_of_this_process_are_plausible()
    {
        GC.Collect();
        HeapState heap = HeapState.Now();
        Assert.InRange(heap.Live, 1, heap.Committed);
        Assert.True(heap.Allocated > 0 && heap.FullCollections > 0 && heap.Cpu > TimeSpan.Zero);
    }

    private static Action<HeapAction> Expect(HeapAction expected) => action => Assert.Equal(expected, action);

    /// <summary>Lets the rules collect the heap that startup has grown.</summary>
    private void Settle(long committed, long live)
    {
        Assert.Equal(HeapAction.Collect, Evaluate(committed, live));
        _fullCollections++;
        Assert.Equal(HeapAction.Nothing, Evaluate(committed, live));
    }

    private HeapAction[] EvaluateMany(int count, long committed, long live) =>
        [.. Enumerable.Range(0, count).Select(_ => Evaluate(committed, live))];

    private HeapAction Evaluate(long committed, long live, double allocated = 0, double shareOfCore = 0)
    {
        _cpu += s_interval * shareOfCore;
        _allocated += (long)(allocated * MiB);
        return _rules.Evaluate(new HeapState(committed * MiB, live * MiB, _allocated, _fullCollections, _cpu), s_interval);
    }
}
