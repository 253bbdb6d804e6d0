using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Tests.AutoJoin;
using Consul.Fast.Daemon.Tests.Server.Forwarding;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class RetryJoinTests
{
    private readonly LogLines _log = new();
    private readonly List<string> _requests = [];

    [Fact]
    public async Task Retries_until_a_join_succeeds()
    {
        Assert.Null(await RunAsync(new RetryJoinOptions("LAN", ["a", "b"], TimeSpan.Zero, 0), failures: 3));
        Assert.Equal(["a b", "a b", "a b", "a b"], _requests);
        Assert.Equal(
            [
                "Information: Joining cluster...: cluster=LAN",
                "Warning: Join cluster failed, will retry: cluster=LAN retry_interval=00:00:00 error=why",
                "Warning: Join cluster failed, will retry: cluster=LAN retry_interval=00:00:00 error=why",
                "Warning: Join cluster failed, will retry: cluster=LAN retry_interval=00:00:00 error=why",
                "Information: Join cluster completed. Synced with initial agents: cluster=LAN num_agents=2",
            ],
            _log.Lines);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(3, 4)]
    public async Task Gives_up_after_one_failure_more_than_allowed(int max, int attempts)
    {
        var options = new RetryJoinOptions("WAN", ["a"], TimeSpan.FromMilliseconds(-5), max);
        Assert.Equal("agent: max join WAN retry exhausted, exiting", await RunAsync(options, failures: 99));
        Assert.Equal(attempts, _requests.Count);
    }

    [Fact]
    public async Task Empty_address_list_makes_no_attempt()
    {
        Assert.Null(await RunAsync(new RetryJoinOptions("LAN", [], TimeSpan.Zero, 1), failures: 0));
        Assert.Empty(_requests);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Unusable_cloud_auto_join_entry_is_logged_and_skipped()
    {
        var options = new RetryJoinOptions("LAN", ["provider=vsphere tag_key=k", "a", "provider=zz", "provider="], TimeSpan.Zero, 0);
        Assert.Null(await RunAsync(options, failures: 0));
        Assert.Equal(["a"], _requests);
        Assert.Equal(
            [
                "Error: Cannot discover address: cluster=LAN address=provider=vsphere tag_key=k error=discover: provider vsphere is not supported, write addresses or a DNS name instead",
                "Error: Cannot discover address: cluster=LAN address=provider=zz error=discover: unknown provider zz",
                "Error: Cannot discover address: cluster=LAN address=entry 4 error=discover: provider: missing value",
            ],
            _log.Lines.Where(static line => line.StartsWith("Error", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Only_failed_cloud_auto_join_entries_leave_no_servers_to_join()
    {
        var options = new RetryJoinOptions("LAN", ["provider=vsphere"], TimeSpan.Zero, 1);
        Assert.Equal("agent: max join LAN retry exhausted, exiting", await RunAsync(options, failures: 0));
        Assert.Contains("Warning: Join cluster failed, will retry: cluster=LAN retry_interval=00:00:00 error=No servers to join", _log.Lines);
    }

    [Fact]
    public async Task Shutdown_cancels_the_retry_interval()
    {
        using var cancel = new CancellationTokenSource();
        Task<string?> run = RunAsync(new RetryJoinOptions("LAN", ["a"], TimeSpan.FromHours(1), 0), failures: 99, cancel.Token);
        await Until.True(() => _log.Lines.Any(static line => line.Contains("will retry", StringComparison.Ordinal)), "a failed attempt");
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
    }

    [Theory]
    [InlineData("a", new[] { 30, 30, 30, 30, 30, 30, 30 })]
    [InlineData("provider=vsphere", new[] { 30, 30, 60, 120, 120, 30, 60 })]
    public async Task Joins_again_while_there_is_a_reason_and_never_gives_up(string entry, int[] intervals)
    {
        var reasons = new Queue<string?>([null, "alone", "alone", "alone", null, "alone", null]);
        var time = new JumpingTime();
        using var cancel = new CancellationTokenSource();
        List<double> checks = [0];
        int attempts = 0;
        var retry = new RetryJoin(new("LAN", ["b", entry], TimeSpan.FromSeconds(30), MaxAttempts: 1), CloudFixture.Offline, time, _log);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => retry.MaintainAsync((_, _) => Task.FromResult(JoinOutcome.Failed($"failure {++attempts}")), Check, cancel.Token));
        Assert.Equal(4, attempts);
        Assert.Equal(2, _log.Lines.Count(static line => line == "Information: Joining cluster again: cluster=LAN reason=\"alone\""));
        for (int i = 0; i < intervals.Length; i++) Assert.InRange(checks[i + 1] - checks[i], intervals[i] - 0.01, (intervals[i] * 1.25) + 0.01);

        string? Check()
        {
            checks.Add(time.Elapsed.TotalSeconds);
            if (reasons.Count == 1) cancel.Cancel();
            return reasons.Dequeue();
        }
    }

    private Task<string?> RunAsync(RetryJoinOptions options, int failures, CancellationToken stop = default)
    {
        return new RetryJoin(options, CloudFixture.Offline, TimeProvider.System, _log).RunAsync(Join, stop);

        Task<JoinOutcome> Join(IReadOnlyList<string> addresses, CancellationToken cancellation)
        {
            _requests.Add(string.Join(' ', addresses));
            return Task.FromResult(_requests.Count <= failures ? JoinOutcome.Failed("why") : new JoinOutcome(2, null));
        }
    }
}
