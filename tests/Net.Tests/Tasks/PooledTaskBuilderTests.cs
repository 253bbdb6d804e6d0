using System.Runtime.CompilerServices;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Net.Tests.Tasks;

public sealed class PooledTaskBuilderTests
{
    private static readonly AsyncLocal<string> s_local = new();

    [Fact]
    public void Concurrent_calls_allocate_nothing_once_the_pool_has_grown()
    {
        Gate[] gates = [.. Enumerable.Range(0, 500).Select(static _ => new Gate())];
        var calls = new ValueTask<int>[gates.Length];
        Allocations.AssertNone(() =>
        {
#pragma warning disable CA2012 // Each task is consumed once, below.
            for (int i = 0; i < gates.Length; i++) calls[i] = gates[i].EchoAsync(i);
#pragma warning restore CA2012
            foreach (Gate gate in gates) gate.Open();
            for (int i = 0; i < gates.Length; i++)
            {
                if (calls[i].Result != i) Assert.Fail($"call {i} has another call's result");
            }

            foreach (Gate gate in gates) WaitAsync(gate).Detach();
            foreach (Gate gate in gates) gate.Open();
        });
    }

    [Fact]
    public async Task Consumed_task_cannot_read_the_result_of_the_next_call()
    {
        var gate = new Gate();
        ValueTask<string> first = gate.EchoAsync("first");
        Assert.Throws<InvalidOperationException>(() => first.Result);
        gate.Open();
        Assert.Equal("first", await first);
        ValueTask<string> second = gate.EchoAsync("second");
        gate.Open();
        Assert.Throws<InvalidOperationException>(() => first.Result);
        Assert.Equal("second", await second);
    }

    [Fact]
    public void Pooled_frame_retains_neither_argument_nor_result()
    {
        WeakReference argument = Call();
        GC.Collect();
        Assert.False(argument.IsAlive);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference Call()
        {
            var gate = new Gate();
            ValueTask<object> call = gate.EchoAsync(new object());
            gate.Open();
            return new WeakReference(call.Result);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Failure_and_cancellation_reach_the_caller(bool suspends)
    {
        await Assert.ThrowsAsync<IOException>(async () => await FailAsync(suspends, new IOException()));
        Task canceled = FailAsync(suspends, new OperationCanceledException()).AsTask();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        Assert.True(canceled.IsCanceled);
    }

    [Fact]
    public async Task Each_call_keeps_its_result_and_context_across_threads() =>
        await Task.WhenAll(Enumerable.Range(0, 64).Select(static caller => Task.Run(async () =>
        {
            for (int i = 0; i < 500; i++)
            {
                Assert.Equal($"{caller} {i}", await ReadLocalAsync($"{caller} {i}"));
                Assert.Null(s_local.Value);
            }
        })));

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private static async ValueTask WaitAsync(Gate gate) => await gate;

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private static async ValueTask FailAsync(bool suspends, Exception error)
    {
        if (suspends) await Task.Yield();
        throw error;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private static async ValueTask<string?> ReadLocalAsync(string value)
    {
        s_local.Value = value;
        await Task.Yield();
        return s_local.Value;
    }
}
