namespace Consul.Fast.Daemon.Tests.Server.History;

/// <summary>Reads and rollbacks by time in a history whose times are out of order. The writes are ten minutes apart.</summary>
public sealed class HistoryClockTests : HistoryFixture
{
    private const string Rejected = "410 KV history is incomplete: a clock was ";

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Rollback_leaves_the_keys_that_were_written_after_a_correction(int level)
    {
        await PutAsync(Rule);
        await WriteAsync(0, 24, 0, 0, 0);
        Reload(level);
        Assert.Equal("2", await ReadAsync("/v1/kv-history/app/2?at=1s"));
        await PutAsync("/v1/kv-rollback/app/?recurse&at=1s");
        Assert.Equal("1 2 3 4", await ReadAsync("/v1/kv/app/?recurse"));
    }

    [Theory]
    [InlineData(24, 0, "15 45 55")]
    [InlineData(24, 48, "15")]
    [InlineData(-24, 0, "35 45 55")]
    public async Task Time_names_the_true_state_or_is_rejected(int hoursAhead, int hoursLater, string readable)
    {
        await PutAsync(Rule);
        await WriteAsync(0, 0, hoursAhead, 0, 0);
        Time.Advance(TimeSpan.FromHours(hoursLater, minutes: 10));
        // The third write is at minute 30. If its clock was behind, it counts as made directly after the second.
        foreach (int minute in hoursAhead > 0 ? (int[])[15, 25, 35, 45, 55] : [15, 35, 45, 55])
        {
            string result = await ReadAsync($"/v1/kv-history/app/?recurse&at=2000-01-01T00:{minute}:00Z");
            string expected = string.Join(' ', Enumerable.Range(1, minute / 10));
            if (readable.Contains($"{minute}", StringComparison.Ordinal)) Assert.Equal(expected, result);
            else Assert.StartsWith(Rejected, result, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Rollback_is_rejected_only_for_keys_whose_time_is_unknown()
    {
        await PutAsync(Rule);
        await WriteAsync(0, 24);
        Time.Advance(TimeSpan.FromMinutes(10));
        const string At = "at=2000-01-01T00:25:00Z";
        Assert.Equal(410, (await Server.PutAsync($"/v1/kv-rollback/app/?recurse&{At}")).Status);
        await PutAsync($"/v1/kv-rollback/app/1?{At}");
        Assert.Equal("1 2", await ReadAsync("/v1/kv/app/?recurse"));
    }

    [Fact]
    public async Task Duration_that_spans_a_backward_step_is_rejected()
    {
        await PutAsync(Rule);
        await WriteAsync(0, 0, 0, 0);
        StepWallClock(TimeSpan.FromMinutes(-19));
        Assert.StartsWith(Rejected, await ReadAsync("/v1/kv-history/app/?recurse&at=5m"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rule_from_the_future_is_readable_from_its_first_correct_write()
    {
        StepWallClock(TimeSpan.FromDays(1));
        await PutAsync(Rule);
        StepWallClock(TimeSpan.FromDays(-1));
        await WriteAsync(0, 0);
        Assert.Equal("1", await ReadAsync("/v1/kv-history/app/?recurse&at=5m"));
        Assert.Contains("the oldest time is", await ReadAsync("/v1/kv-history/app/?recurse&at=15m"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Small_difference_between_clocks_rejects_nothing()
    {
        await PutAsync(Rule);
        await WriteAsync(0);
        StepWallClock(TimeSpan.FromMilliseconds(-500));
        await PutAsync("/v1/kv/app/2", "2");
        Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("1 2", await ReadAsync("/v1/kv-history/app/?recurse&at=2000-01-01T00:09:59.8Z"));
    }

    /// <summary>Writes the keys 1, 2 and so on, each under a clock that is wrong for only that write.</summary>
    private async Task WriteAsync(params int[] hoursAhead)
    {
        foreach ((int position, int hours) in hoursAhead.Index())
        {
            Time.Advance(TimeSpan.FromMinutes(10));
            StepWallClock(TimeSpan.FromHours(hours));
            await PutAsync($"/v1/kv/app/{position + 1}", $"{position + 1}");
            StepWallClock(TimeSpan.FromHours(-hours));
        }
    }
}
