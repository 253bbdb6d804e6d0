using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Checks.External;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class CheckLedgerTests
{
    private static readonly HealthCheck s_row = new()
    {
        Node = "db",
        CheckId = "port",
        ServiceId = "postgres",
        Status = "passing",
        Output = "up",
        Definition = new() { Tcp = "db:5432", DeregisterCriticalServiceAfterNs = 30 * GoDuration.Second },
        CreateIndex = 1,
        ModifyIndex = 1,
    };

    private readonly FakeTimeProvider _time = new();
    private readonly CheckLedger _ledger;
    private readonly string _run;

    public CheckLedgerTests()
    {
        _ledger = new CheckLedger(new CheckConfig(), deregisters: true, _time, checksMax: 2);
        _run = Assert.Single(_ledger.Update([s_row]).Started).CheckId;
    }

    [Fact]
    public void Result_that_the_catalog_has_is_not_written() => Assert.Empty(Report("passing", "up"));

    [Fact]
    public void Registration_that_replaces_a_result_restarts_the_check_once()
    {
        Assert.Empty(Report("passing", "up"));
        Assert.Empty(_ledger.Update([s_row with { ModifyIndex = 2 }]).Started);

        Assert.Equal(_run, Assert.Single(_ledger.Update([s_row with { Status = "critical", ModifyIndex = 3 }]).Started).CheckId);
        Assert.Empty(_ledger.Update([s_row with { Status = "critical", ModifyIndex = 4 }]).Stopped);
        Assert.Equal("passing", Assert.Single(Report("passing", "up")).Row.Status);
    }

    [Fact]
    public void Only_the_failure_of_several_targets_suggests_a_lost_route()
    {
        Report("critical", "down");
        Assert.False(_ledger.Summarize().AllFail);
        string other = Assert.Single(_ledger.Update([s_row, s_row with { Node = "other" }]).Started).CheckId;
        Assert.False(_ledger.Summarize().AllFail);

        _ledger.UpdateCheck(other, "critical", "down");

        Assert.True(_ledger.Summarize().AllFail);
    }

    [Fact]
    public void Review_names_a_denial_and_a_lasting_disagreement()
    {
        Assert.StartsWith("its token lacks service:write", _ledger.Review(Authorizer.DenyAll), StringComparison.Ordinal);
        _ledger.UpdateCheck(_run, "critical", "unknown authority");
        Assert.Null(_ledger.Review(Authorizer.AllowAll));

        _time.Advance(TimeSpan.FromMinutes(1));
        _ledger.UpdateCheck(_run, "critical", "unknown authority");

        Assert.Equal("the check \"port\" on db gets \"unknown authority\"", _ledger.Review(Authorizer.AllowAll));
    }

    [Fact]
    public void Result_after_a_write_waits_for_the_version_that_the_write_created()
    {
        CheckWrite write = Assert.Single(Report("critical", "down"));
        _ledger.Complete(write);
        Assert.Empty(Report("passing", "up"));

        _ledger.Update([write.Row with { ModifyIndex = 2 }]);

        Assert.Equal(s_row with { ModifyIndex = 2 }, Assert.Single(_ledger.TakeWrites(10)).Row);
    }

    [Fact]
    public void Written_result_does_not_override_a_later_registration()
    {
        _ledger.Complete(Assert.Single(Report("critical", "down")));
        _ledger.Update([s_row with { ModifyIndex = 3 }]);
        Assert.Empty(_ledger.TakeWrites(10));
        Assert.Single(Report("critical", "down"));
    }

    [Fact]
    public void Failed_write_is_retried()
    {
        Assert.Single(Report("critical", "down"));
        Assert.Empty(_ledger.TakeWrites(10));
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Single(_ledger.TakeWrites(10));
    }

    [Fact]
    public void Changing_output_is_written_once_per_update_interval()
    {
        Commit(Assert.Single(Report("passing", "first")));
        _time.Advance(TimeSpan.FromMinutes(4));
        Assert.Empty(Report("passing", "second"));
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(512, Assert.Single(Report("passing", new string('x', 5000))).Row.Output.Length);
    }

    [Fact]
    public void Result_of_a_replaced_definition_is_dropped()
    {
        var (stopped, started) = _ledger.Update([s_row with { Definition = new() { Tcp = "other:5432" }, ModifyIndex = 2 }]);
        Assert.Equal((_run, "other:5432"), (Assert.Single(stopped).CheckId, Assert.Single(started).Tcp));
        Assert.Empty(Report("critical", "down"));
    }

    [Fact]
    public void Checks_stop_when_their_node_gets_an_agent()
    {
        var (stopped, started) = _ledger.Update([s_row, new HealthCheck { Node = "DB", CheckId = "serfHealth" }]);
        Assert.Equal(_run, Assert.Single(stopped).CheckId);
        Assert.Empty(started);
    }

    [Fact]
    public void Deregistration_needs_an_uninterrupted_series_of_at_least_a_minute()
    {
        Commit(Assert.Single(Report("critical", "down")));
        _time.Advance(TimeSpan.FromSeconds(59));
        Assert.Empty(Report("critical", "down"));
        _ledger.RejectCheck(_run, "db is outside allowed_networks");
        _time.Advance(TimeSpan.FromSeconds(59));
        Assert.Empty(Report("critical", "down"));
        _time.Advance(TimeSpan.FromSeconds(60));
        Assert.Empty(_ledger.TakeWrites(10));
        Assert.True(Assert.Single(Report("critical", "down")).Deregisters);
    }

    [Fact]
    public void Oldest_checks_run_when_there_are_too_many()
    {
        HealthCheck Create(ulong index) => s_row with { Node = $"db-{index}", CreateIndex = index };

        Assert.StartsWith("db-2/", Assert.Single(_ledger.Update([Create(3), s_row, Create(2)]).Started).CheckId);
        Assert.StartsWith("the group has more than 2 checks", _ledger.Summarize().Problem);
        Assert.StartsWith("db-3/", Assert.Single(_ledger.Update([Create(3), s_row]).Started).CheckId);
        Assert.Equal(new LedgerSummary(2, 0, ""), _ledger.Summarize());
    }

    private IReadOnlyList<CheckWrite> Report(string status, string output)
    {
        _ledger.UpdateCheck(_run, status, output);
        return _ledger.TakeWrites(10);
    }

    private void Commit(CheckWrite write)
    {
        _ledger.Complete(write);
        _ledger.Update([write.Row with { ModifyIndex = write.Row.ModifyIndex + 1 }]);
    }
}
