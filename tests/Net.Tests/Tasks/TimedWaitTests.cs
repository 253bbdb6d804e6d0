using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Net.Tests.Tasks;

public sealed class TimedWaitTests : IDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly TimerWheel _timers;

    public TimedWaitTests() => _timers = new TimerWheel(_time);

    public void Dispose() => _timers.Dispose();

    [Fact]
    public void Prompt_result_allocates_nothing_and_leaves_no_timer()
    {
        var gate = new Gate();
        Allocations.AssertNone(() =>
        {
            ValueTask<TimedResult<int>> waiting = gate.EchoAsync(7).WaitAtMostAsync(s_limit, _timers);
            gate.Open();
            if (!waiting.IsCompleted || waiting.Result is not (7, null)) Assert.Fail("the wait did not return the task's result");
        });
        Assert.Equal(0, _timers.Scheduled);
    }

    [Fact]
    public async Task Late_result_reaches_only_its_own_caller()
    {
        Gate slow = new(), next = new();
        Task<TimedResult<string>> first = WaitAsync(slow, "first");
        _time.Advance(s_limit - TimerWheel.Resolution);
        Assert.Equal(1, _timers.Scheduled);
        _time.Advance(2 * TimerWheel.Resolution);
        Task<string> remainder = (await first).Remainder!;
        Assert.False(remainder.IsCompleted);

        Task<TimedResult<string>> second = WaitAsync(next, "second");
        slow.Open();
        Assert.Equal("first", await remainder);
        Assert.False(second.IsCompleted);
        next.Open();
        Assert.Equal(new TimedResult<string>("second", null), await second);
    }

    [Fact]
    public async Task Result_that_races_with_the_timer_is_not_lost()
    {
        for (int i = 0; i < 500; i++)
        {
            var gate = new Gate();
            Task<TimedResult<string>> waiting = WaitAsync(gate, $"{i}");
            await Task.WhenAll(Task.Run(() => _time.Advance(2 * s_limit)), Task.Run(gate.Open));
            (string? value, Task<string>? remainder) = await waiting;
            Assert.Equal($"{i}", remainder is null ? value : await remainder);
        }
    }

    [Fact]
    public async Task Result_ends_the_wait_after_the_timers_have_stopped()
    {
        _timers.Dispose();
        var gate = new Gate();
        Task<TimedResult<string>> waiting = WaitAsync(gate, "last");
        gate.Open();
        Assert.Equal("last", await (await waiting).Remainder!);
    }

    [Fact]
    public async Task Failure_stays_in_the_remainder()
    {
        TimedResult<string> result = await ValueTask.FromException<string>(new IOException()).WaitAtMostAsync(s_limit, _timers);
        await Assert.ThrowsAsync<IOException>(() => result.Remainder!);
        Assert.Equal(0, _timers.Scheduled);
    }

    private Task<TimedResult<string>> WaitAsync(Gate gate, string value) =>
        gate.EchoAsync(value).WaitAtMostAsync(s_limit, _timers).AsTask().WaitAsync(Until.Deadline);
}
