using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Tests.AutoJoin;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class RetryJoinTests
{
    private readonly LogLines _log = new();
    private readonly List<string> _asked = [];

    [Fact]
    public async Task Retries_until_a_join_succeeds()
    {
        Assert.Null(await Retry(new RetryJoinOptions("LAN", ["a", "b"], TimeSpan.Zero, 0), failures: 3).RunAsync(default));
        Assert.Equal(["a b", "a b", "a b", "a b"], _asked);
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
        Assert.Equal("agent: max join WAN retry exhausted, exiting", await Retry(options, failures: 99).RunAsync(default));
        Assert.Equal(attempts, _asked.Count);
    }

    [Fact]
    public async Task Empty_address_list_makes_no_attempt()
    {
        Assert.Null(await Retry(new RetryJoinOptions("LAN", [], TimeSpan.Zero, 1), failures: 0).RunAsync(default));
        Assert.Empty(_asked);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Unusable_cloud_auto_join_entry_is_logged_and_skipped()
    {
        var options = new RetryJoinOptions("LAN", ["provider=vsphere tag_key=k", "a", "provider=zz", "provider="], TimeSpan.Zero, 0);
        Assert.Null(await Retry(options, failures: 0).RunAsync(default));
        Assert.Equal(["a"], _asked);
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
        Assert.Equal("agent: max join LAN retry exhausted, exiting", await Retry(options, failures: 0).RunAsync(default));
        Assert.Contains("Warning: Join cluster failed, will retry: cluster=LAN retry_interval=00:00:00 error=No servers to join", _log.Lines);
    }

    [Fact]
    public async Task Shutdown_cancels_the_retry_interval()
    {
        using var cancel = new CancellationTokenSource();
        Task<string?> run = Retry(new RetryJoinOptions("LAN", ["a"], TimeSpan.FromHours(1), 0), failures: 99).RunAsync(cancel.Token);
        await Until.True(() => _log.Lines.Any(static line => line.Contains("will retry", StringComparison.Ordinal)), "a failed attempt");
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
    }

    private RetryJoin Retry(RetryJoinOptions options, int failures)
    {
        return new RetryJoin(options, CloudFixture.Offline, Join, TimeProvider.System, _log);

        Task<JoinOutcome> Join(IReadOnlyList<string> addresses, CancellationToken cancellation)
        {
            _asked.Add(string.Join(' ', addresses));
            return Task.FromResult(_asked.Count <= failures ? JoinOutcome.Failed("why") : new JoinOutcome(2, null));
        }
    }
}
