using Consul.Fast.Daemon.Checks;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class StatusHandlerTests
{
    [Theory]
    [InlineData("passing", "passing", "p")]
    [InlineData("passing", "warning", "w")]
    [InlineData("critical", "critical", "c")]
    [InlineData("", "critical", "c")]
    [InlineData("passing", "critical critical", "")]
    [InlineData("passing", "critical critical critical", "c")]
    [InlineData("critical", "passing", "")]
    [InlineData("", "passing warning", "w")]
    public void Thresholds_also_apply_to_the_initial_status(string first, string statuses, string expected) =>
        Assert.Equal(expected, Run(2, 3, first, statuses.Split(' ')));

    [Fact]
    public void Status_changes_only_after_enough_consecutive_results() =>
        Assert.Equal("ppcppc", Run(2, 3, "passing", "passing", "critical", "critical", "passing", "passing", "critical", "critical",
            "critical", "passing", "critical", "passing", "passing", "passing", "critical", "critical", "critical"));

    [Fact]
    public void Warnings_count_as_successes() => Assert.Equal("cw", Run(2, 0, "", "critical", "passing", "warning"));

    [Fact]
    public void Without_thresholds_every_result_is_published() => Assert.Equal("pcp", Run(0, 0, "", "passing", "critical", "passing"));

    [Fact]
    public void Failures_can_warn_before_turning_critical() => Assert.Equal("wwcp", Run(0, 4, "passing", 2, "critical", "critical", "critical", "critical", "passing"));

    private static string Run(int successes, int failures, string first, params string[] statuses) =>
        Run(successes, failures, first, 0, statuses);

    private static string Run(int successes, int failures, string first, int warning, params string[] statuses)
    {
        using var harness = new CheckHarness();
        var check = new CheckType
        {
            CheckId = "c",
            Status = first,
            SuccessBeforePassing = successes,
            FailuresBeforeWarning = warning,
            FailuresBeforeCritical = failures,
        };
        var handler = new StatusHandler(harness, NullLogger.Instance, check);
        foreach (string status in statuses) handler.Update(status, "");
        return string.Concat(harness.Results.Select(static result => result.Status[0]));
    }
}
