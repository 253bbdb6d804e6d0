using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Ui;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Http.Ui;

public sealed class OutageTrackerTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private TestServer _server = null!;
    private OutageTracker _tracker = null!;
    private bool _isUpToDate = true;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        _tracker = new OutageTracker(_time, () => _isUpToDate ? _server.Store.Current : null);
        await RegisterAsync("a", "critical");
        await RegisterAsync("b", "passing");
        _tracker.Update();
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public void Failure_in_the_first_sample_has_no_known_start()
    {
        Advance(10);
        Assert.Equal([new Outage("", "web", "degraded", 10_000, BeganEarlier: true)], Report().Services);
    }

    [Fact]
    public async Task Outage_starts_with_the_change_of_status_and_ignores_new_output()
    {
        Advance(10);
        await RegisterAsync("b", "critical", "first");
        _tracker.Update();
        Advance(20);
        await RegisterAsync("b", "critical", "second");
        OutageReport report = Report();
        Assert.Equal([new Outage("", "web", "down", 20_000, BeganEarlier: false)], report.Services);
        Assert.Equal([new Outage("a", "http", "critical", 30_000, true), new Outage("b", "http", "critical", 20_000, false)], report.Checks);

        await RegisterAsync("a", "passing");
        await RegisterAsync("b", "passing");
        Assert.Empty(Report().Services);
    }

    [Fact]
    public async Task Service_goes_down_when_its_last_healthy_instance_is_deregistered()
    {
        Advance(10);
        await _server.PutAsync("/v1/catalog/deregister", """{"Node":"b","ServiceID":"web"}""");
        Assert.Equal([new Outage("", "web", "down", 0, BeganEarlier: false)], Report().Services);
    }

    [Fact]
    public async Task Node_check_fails_the_services_on_the_node()
    {
        await _server.PutAsync("/v1/catalog/register", """{"Node":"b","Address":"10.0.0.1","Check":{"Name":"disk","Status":"critical"}}""");
        OutageReport report = _tracker.Report(Authorizer.ManageAll, service: null, node: null);
        Assert.Equal("down", Assert.Single(report.Services).Status);
        Assert.Equal([new Outage("b", "disk", "critical", 0, BeganEarlier: false)], report.Checks);
    }

    [Theory]
    [InlineData(20, false)]
    [InlineData(60, true)]
    public async Task Start_is_unknown_after_a_long_time_without_current_state(int seconds, bool isUnknown)
    {
        _isUpToDate = false;
        await RegisterAsync("b", "critical");
        Advance(seconds);
        _isUpToDate = true;
        Assert.Equal([new Outage("", "web", "down", 0, isUnknown)], Report().Services);
    }

    [Theory]
    [InlineData("""node_prefix "" { policy = "read" } service "web" { policy = "read" }""", 1, 1)]
    [InlineData("""node "a" { policy = "read" } service "web" { policy = "read" }""", 0, 1)]
    [InlineData("""node "b" { policy = "read" } service "web" { policy = "read" }""", 0, 0)]
    [InlineData("""node_prefix "" { policy = "read" } service "db" { policy = "read" }""", 0, 0)]
    public void Report_is_filtered_by_acls(string rules, int services, int checks)
    {
        OutageReport report = _tracker.Report(TestAuthorizers.Create(rules), "web", "a");
        Assert.Equal((services, checks), (report.Services.Count, report.Checks.Count));
    }

    private OutageReport Report() => _tracker.Report(Authorizer.ManageAll, "web", node: null);

    private void Advance(int seconds)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        _tracker.Update();
    }

    private async Task RegisterAsync(string node, string status, string output = "") => Assert.Equal(200, (await _server.PutAsync(
        "/v1/catalog/register",
        $$"""
        {"Node":"{{node}}","Address":"10.0.0.1","Service":{"Service":"web"},
         "Check":{"CheckID":"http","Name":"http","ServiceID":"web","Status":"{{status}}","Output":"{{output}}"} }
        """)).Status);
}
