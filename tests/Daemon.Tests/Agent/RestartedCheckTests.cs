using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>Tests which check results an agent takes over from its previous process. Its clock stands unless a test advances it.</summary>
public sealed class RestartedCheckTests : IAsyncDisposable
{
    private static readonly CheckType s_tcp = new() { CheckId = "c", Name = "c", Tcp = "127.0.0.1:1", IntervalNs = Nanoseconds(3600) };
    private static readonly CheckType s_ttl = new() { CheckId = "c", Name = "c", TtlNs = Nanoseconds(30), Status = CheckStatus.Passing };

    private readonly string _directory = Directory.CreateTempSubdirectory("restart-").FullName;
    private readonly FakeCatalog _catalog = new();
    private AgentHarness? _agent;

    private string ResultsFile => Path.Combine(_directory, RecentResults.FileName);

    private string Status => _agent!.Check("c").Status;

    public async ValueTask DisposeAsync()
    {
        if (_agent is not null) await _agent.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(CheckStatus.Passing, "")]
    [InlineData(CheckStatus.Warning, "")]
    [InlineData(CheckStatus.Critical, CheckStatus.Passing)]
    public async Task Unchanged_check_keeps_its_status_instead_of_its_initial_status(string status, string initial)
    {
        CheckType check = s_tcp with { Status = initial };
        await RestartAsync(check);
        _agent!.Agent.State.UpdateCheck("c", status, "output");
        await RestartAsync(check, downSeconds: 60);
        Assert.Equal(status, Status);
    }

    [Theory]
    [InlineData("changed")]
    [InlineData("old")]
    [InlineData("clock set back")]
    [InlineData("rebooted")]
    [InlineData("damaged")]
    public async Task Result_is_discarded_if_it_may_be_outdated(string reason)
    {
        await RestartAsync(s_tcp);
        _agent!.Agent.State.UpdateCheck("c", CheckStatus.Passing, "");
        await RestartAsync(
            reason == "changed" ? s_tcp with { Tcp = "127.0.0.1:2" } : s_tcp,
            downSeconds: reason == "old" ? 71 : 0,
            whileDown: () =>
            {
                DateTime written = File.GetLastWriteTimeUtc(ResultsFile);
                string text = File.ReadAllText(ResultsFile);
                if (reason == "rebooted") File.WriteAllText(ResultsFile, text.Replace("BootID\":\"", "BootID\":\"0", StringComparison.Ordinal));
                if (reason == "damaged") File.WriteAllText(ResultsFile, text[..^9]);
                File.SetLastWriteTimeUtc(ResultsFile, reason == "clock set back" ? written.AddHours(1) : written);
            });
        Assert.Equal(CheckStatus.Critical, Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restarts_do_not_extend_a_TTL_or_revive_its_check(bool isUpdated)
    {
        await RestartAsync(s_ttl);
        if (isUpdated) Assert.Null(await _agent!.Agent.UpdateTtlAsync("c", CheckStatus.Passing, ""));
        await RestartAsync(s_ttl, downSeconds: 10);
        await RestartAsync(s_ttl, downSeconds: 10);
        Assert.Equal(CheckStatus.Passing, Status);

        _agent!.Time.Advance(TimeSpan.FromSeconds(10.1));
        await Until.True(() => Status == CheckStatus.Critical);
        await RestartAsync(s_ttl);
        Assert.Equal(CheckStatus.Critical, Status);
    }

    [Theory]
    [InlineData(CheckStatus.Passing, CheckStatus.Critical, CheckStatus.Critical, "reported")]
    [InlineData(CheckStatus.Passing, CheckStatus.Passing, CheckStatus.Passing, "reported")]
    [InlineData(CheckStatus.Critical, CheckStatus.Passing, CheckStatus.Critical, "")]
    public async Task Catalog_overrules_a_persisted_result_unless_it_is_better(string persisted, string reported, string status, string output)
    {
        await RestartAsync(s_tcp);
        _agent!.Agent.State.UpdateCheck("c", persisted, "persisted");
        await RestartAsync(s_tcp);

        _agent.Agent.State.Compare(nodeIsSame: true, [], [_agent.Check("c") with { Status = reported, Output = "reported" }]);
        Assert.Equal((status, output), (Status, _agent.Check("c").Output));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task First_failure_after_an_unplanned_restart_overrules_the_threshold(params bool[] arePlanned)
    {
        CheckType check = s_tcp with { Tcp = "without-port", FailuresBeforeCritical = 1000 };
        await RestartAsync(check);
        _agent!.Agent.State.UpdateCheck("c", CheckStatus.Passing, "");
        foreach (bool isPlanned in arePlanned)
        {
            if (isPlanned) _agent.Agent.Recent!.MarkRestartPlanned();
            await RestartAsync(check);
        }

        _agent.Agent.State.Compare(nodeIsSame: true, [], [_agent.Check("c")]);
        Assert.Equal(CheckStatus.Passing, Status);

        await _agent.Time.AdvanceUntil(TimeSpan.FromSeconds(1), () => Status == CheckStatus.Critical);
    }

    [Theory]
    [InlineData(CheckStatus.Passing, "pwcc")]
    [InlineData(CheckStatus.Critical, "cccp")]
    public async Task Thresholds_apply_after_a_planned_restart(string status, string expected)
    {
        CheckType check = s_tcp with { FailuresBeforeWarning = 2, FailuresBeforeCritical = 3, SuccessBeforePassing = 4 };
        await RestartAsync(check);
        _agent!.Agent.State.UpdateCheck("c", status, "");
        _agent.Agent.Recent!.MarkRestartPlanned();
        await RestartAsync(check);

        var handler = new StatusHandler(_agent.Agent.State, NullLogger.Instance, _agent.Agent.RunningChecks.GetType("c")!);
        foreach (char initial in expected)
        {
            handler.Update(status == CheckStatus.Passing ? CheckStatus.Critical : CheckStatus.Passing, "");
            Assert.Equal(initial, Status[0]);
        }
    }

    [Fact]
    public void First_runs_start_within_seconds_and_at_a_bounded_rate()
    {
        var runs = new FirstRuns(new FakeTimeProvider());
        TimeSpan[] delays = [.. Enumerable.Range(0, 300).Select(_ => runs.Plan(TimeSpan.FromDays(100_000)))];
        Assert.Equal(Enumerable.Range(0, 300).Select(static i => FirstRuns.DelayMin + (FirstRuns.Spacing * i)), delays);
        Assert.InRange(runs.Plan(TimeSpan.FromSeconds(1)), TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }

    private static long Nanoseconds(int seconds) => GoDuration.ToNanoseconds(TimeSpan.FromSeconds(seconds));

    private async Task RestartAsync(CheckType configured, int downSeconds = 0, Action? whileDown = null)
    {
        DateTimeOffset? stopped = _agent?.Time.GetUtcNow();
        if (_agent is not null) await _agent.DisposeAsync();
        whileDown?.Invoke();
        _agent = new AgentHarness((AgentConfig config) => config with { CheckDefinitions = [configured] }, _directory, _catalog);
        if (stopped is { } time) _agent.Time.SetUtcNow(time.AddSeconds(downSeconds));
        Assert.Null(_agent.Host.Load());
    }
}
