using System.Threading.Channels;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Tests.Rpc;

public sealed class QueryLoopTests : IDisposable
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly BackoffPolicy s_backoff = new(2 * s_second, 5 * s_second);

    private readonly TimerCountingTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<ulong> _queries = Channel.CreateUnbounded<ulong>();
    private readonly Channel<RpcResult<string?>> _replies = Channel.CreateUnbounded<RpcResult<string?>>();
    private readonly List<string> _reported = [];

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    [Theory]
    [InlineData(false, 3UL)]
    [InlineData(true, 0UL)]
    public async Task Next_query_waits_for_the_last_index(bool rereads, ulong afterRollback)
    {
        await StartAsync(new QueryLoop(s_backoff, _time, _stop.Token) { RereadsAfterRollback = rereads });
        Assert.Equal(1UL, await ReplyAsync(Result(0)));
        Assert.Equal(7UL, await ReplyAsync(Result(7)));
        Assert.Equal(afterRollback, await ReplyAsync(Result(3)));
    }

    [Fact]
    public async Task Server_that_does_not_block_is_queried_once_per_second()
    {
        await StartAsync(new QueryLoop(s_backoff, _time, _stop.Token));
        await ReplyAsync(Result(7));
        await ReplyAsync(Result(7), s_second);
        // A query that has blocked is repeated immediately.
        _time.Advance(s_second);
        await ReplyAsync(Result(7));
    }

    [Fact]
    public async Task Failures_back_off_until_a_result_is_applied()
    {
        await StartAsync(new QueryLoop(s_backoff, _time, _stop.Token));
        await ReplyAsync(RpcResult<string?>.Fail("a"), 2 * s_second);
        Assert.Equal(0UL, await ReplyAsync(Result(7, applyError: "b"), 4 * s_second));
        await ReplyAsync(RpcResult<string?>.Fail("c"), 5 * s_second);
        await ReplyAsync(Result(7));
        Assert.Equal(7UL, await ReplyAsync(RpcResult<string?>.Fail("d"), 2 * s_second));
        Assert.Equal(["a", "b", "c", "d"], _reported);
    }

    [Fact]
    public async Task Delay_ends_when_it_is_skipped_or_the_loop_is_stopped()
    {
        var loop = new QueryLoop(s_backoff, _time, _stop.Token);
        loop.Fail();
        Task<bool> next = loop.NextAsync().AsTask();
        Assert.False(next.IsCompleted);
        loop.SkipDelay();
        Assert.True(await next.WaitAsync(Until.Deadline));
        loop.Fail();
        next = loop.NextAsync().AsTask();
        await _stop.CancelAsync();
        Assert.False(await next.WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task Fourth_early_result_in_a_row_throttles_the_loop_until_a_change()
    {
        var loop = new QueryLoop(s_backoff, _time, _stop.Token);
        for (int i = 0; i < 4; i++)
        {
            Assert.True(loop.NextAsync().AsTask().IsCompleted);
            loop.Pace(hasChanged: false);
        }

        Task<bool> next = loop.NextAsync().AsTask();
        loop.SkipDelay();
        Assert.Equal(1, _time.PendingTimers);
        _time.Advance(s_second);
        Assert.True(await next.WaitAsync(Until.Deadline));
        loop.Pace(hasChanged: true);
        Assert.True(await loop.NextAsync().AsTask().WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task Next_query_starts_outside_the_batch_that_woke_the_last()
    {
        var loop = new QueryLoop(s_backoff, _time, _stop.Token);
        bool? isInBatch = null;
        await Task.Run(() =>
        {
            using WorkBatch batch = WorkBatch.Begin();
            return loop.FollowAsync(RecordAsync, static _ => default, _reported.Add);
        }).WaitAsync(Until.Deadline);
        Assert.False(isInBatch);

        ValueTask<RpcResult<string?>> RecordAsync(ulong index)
        {
            isInBatch = WorkBatch.IsOpen;
            // If another thread ends the wait before the loop awaits it, one more query runs in the batch.
            if (isInBatch == false || index == 1000) _stop.Cancel();
            return new(Result(index + 1));
        }
    }

    [Fact]
    public async Task Query_waits_for_its_precondition()
    {
        int polls = 0;
        var loop = new QueryLoop(s_backoff, _time, _stop.Token) { Precondition = (() => ++polls == 2, s_second) };
        Task<bool> next = loop.NextAsync().AsTask();
        Assert.False(next.IsCompleted);
        _time.Advance(s_second);
        Assert.True(await next.WaitAsync(Until.Deadline));
    }

    private static RpcResult<string?> Result(ulong index, string? applyError = null) =>
        RpcResult<string?>.Ok(applyError, new QueryMeta { Index = index });

    private Task<ulong> StartAsync(QueryLoop loop)
    {
        _ = loop.FollowAsync(QueryAsync, static reply => new ValueTask<string?>(reply.Value), _reported.Add);
        return NextQueryAsync();
    }

    private ValueTask<RpcResult<string?>> QueryAsync(ulong index)
    {
        _queries.Writer.TryWrite(index);
        return _replies.Reader.ReadAsync();
    }

    private Task<ulong> NextQueryAsync() => _queries.Reader.ReadAsync().AsTask().WaitAsync(Until.Deadline);

    /// <summary>Checks that the next query starts after the delay, and returns its index.</summary>
    private async Task<ulong> ReplyAsync(RpcResult<string?> reply, TimeSpan delay = default)
    {
        _replies.Writer.TryWrite(reply);
        if (delay == TimeSpan.Zero) return await NextQueryAsync();
        await Until.True(() => _time.PendingTimers == 1);
        _time.Advance(delay - TimeSpan.FromMilliseconds(1));
        Assert.Equal((1, 0), (_time.PendingTimers, _queries.Reader.Count));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        return await NextQueryAsync();
    }
}
