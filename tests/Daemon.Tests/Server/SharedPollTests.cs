using Consul.Fast.Daemon.Server.Grpc;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class SharedPollTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly SharedPoll<string> _poll;
    private string[] _list = ["a"];
    private int _reads;

    public SharedPollTests() => _poll = new SharedPoll<string>(Read, _time);

    [Fact]
    public async Task All_waiters_share_one_read_per_interval_until_the_list_changes()
    {
        Task[] waits = [.. Enumerable.Range(0, 100).Select(_ => _poll.WaitAsync(["a"], CancellationToken.None))];
        _time.Advance(SharedPoll<string>.Interval);
        Assert.Equal(1, _reads);
        Assert.DoesNotContain(waits, static wait => wait.IsCompleted);

        _list = ["a", "b"];
        _time.Advance(SharedPoll<string>.Interval);
        await Task.WhenAll(waits).WaitAsync(Until.Deadline);
        Assert.Equal(2, _reads);
    }

    [Fact]
    public async Task A_change_that_is_reverted_between_two_reads_reaches_the_waiter_that_saw_it()
    {
        _ = _poll.WaitAsync(["a"], CancellationToken.None);
        Task wait = _poll.WaitAsync(["a", "b"], CancellationToken.None);
        Assert.False(wait.IsCompleted);
        _time.Advance(SharedPoll<string>.Interval);
        await wait.WaitAsync(Until.Deadline);
    }

    [Fact]
    public async Task Nothing_is_read_after_the_last_waiter_has_left()
    {
        using var stop = new CancellationTokenSource();
        Task wait = _poll.WaitAsync(["a"], stop.Token);
        await stop.CancelAsync();
        await wait.WaitAsync(Until.Deadline);
        _time.Advance(10 * SharedPoll<string>.Interval);
        Assert.Equal(0, _reads);
    }

    private string[] Read()
    {
        _reads++;
        return _list;
    }
}
