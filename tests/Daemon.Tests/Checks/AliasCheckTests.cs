using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class AliasCheckTests : IDisposable
{
    private readonly CheckHarness _harness = new();

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task Local_alias_follows_every_change()
    {
        _harness.KnownServices.Add("web");
        LocalAliasCheck alias = Start("alias", service: "web");
        Assert.Equal(new CheckResult("alias", "passing", "No checks found."), await _harness.NextAsync());
        _harness.SetChecks(Check("a", "passing"));
        Assert.Equal(new CheckResult("alias", "passing", "All checks passing."), await _harness.NextAsync(1));
        _harness.SetChecks(Check("a", "passing"), Check("b", "warning"), Check("c", "critical"));
        Assert.Equal(new CheckResult("alias", "critical", "Aliased check \"name-c\" failing: out-c"), await _harness.NextAsync(2));
        alias.Stop();
        Start("other", service: "web");
        await _harness.NextAsync(3);
        _harness.SetChecks();
        await _harness.NextAsync(4);
        Assert.Single(_harness.Results, static result => result.CheckId == "alias" && result.Status == "critical");
        Assert.Equal(3, _harness.Results.Count(static result => result.CheckId == "alias"));
    }

    [Theory]
    [InlineData("", "passing")]
    [InlineData("n1", "passing")]
    [InlineData("", "critical")]
    public async Task Unknown_service_is_critical_regardless_of_node_checks(string node, string status)
    {
        _harness.SetChecks(Check("x", "passing", "other"), Check("y", status, ""));
        Start("alias", node, "web");
        Assert.Equal(new CheckResult("alias", "critical", "Service web could not be found on node " + node), await _harness.NextAsync());
    }

    [Theory]
    [InlineData("n1", "")]
    [InlineData("", "web")]
    [InlineData("n1", "web")]
    public async Task Alias_of_the_local_node_ignores_itself(string node, string service)
    {
        _harness.SetChecks(Check("alias", "critical", ""), Check("w", "passing"));
        Start("alias", node, service);
        Assert.Equal(new CheckResult("alias", "passing", "All checks passing."), await _harness.NextAsync());
    }

    [Fact]
    public async Task Checks_of_the_node_count_for_a_service()
    {
        _harness.SetChecks(Check("disk", "warning", ""), Check("w", "passing"), Check("x", "critical", "other"));
        Start("alias", service: "web");
        Assert.Equal(new CheckResult("alias", "warning", "Aliased check \"name-disk\" failing: out-disk"), await _harness.NextAsync());
    }

    [Fact]
    public async Task Cyclic_aliases_follow_the_underlying_checks()
    {
        // All aliases start critical: a and b are node checks, and c and d are service checks that alias each other's service.
        HealthCheck[] aliases =
            [Check("a", "critical", ""), Check("b", "critical", ""), Check("c", "critical", "web"), Check("d", "critical", "api")];
        _harness.SetChecks([.. aliases, Check("w", "passing", "web"), Check("x", "passing", "api")]);
        Start("a", service: "web");
        Start("b", node: "n1");
        Start("c", service: "api");
        Start("d", service: "web");
        await Until.True(() => "abcd".All(id => Last($"{id}")?.Status == "passing"), "all aliases recover");
        _harness.SetChecks([.. aliases, Check("w", "passing", "web"), Check("x", "critical", "api")]);
        const string Cause = "Aliased check \"name-x\" failing: out-x";
        await Until.True(() => "abcd".All(id => Last($"{id}")?.Output == Cause), "all aliases name the cause");
    }

    [Fact]
    public async Task Remote_alias_waits_for_changes_and_reports_repeated_failures()
    {
        await _harness.Catalog.Calls.CallAsync(CatalogMethods.Register, new RegisterRequest { Node = "n2", Service = new NodeService { Id = "web", Service = "web" } });
        var alias = new RemoteAliasCheck(
            _harness.Environment, new CheckType { CheckId = "alias", AliasNode = "n2", AliasService = "web" }, static () => "");
        alias.Start();
        Assert.Equal(new CheckResult("alias", "passing", "No checks found."), await _harness.NextAsync());
        _harness.Catalog.Put(Check("a", "critical") with { Node = "n2" });
        Assert.Equal(new CheckResult("alias", "critical", "Aliased check \"name-a\" failing: out-a"), await _harness.NextAsync(1));
        _harness.Catalog.FailRead = static () => "No cluster leader";
        Assert.Equal(
            new CheckResult("alias", "critical", "Failure checking aliased node or service: No cluster leader"), await _harness.NextAsync(2));
        alias.Stop();
    }

    [Fact]
    public async Task Remote_alias_of_a_missing_node_is_critical()
    {
        var alias = new RemoteAliasCheck(
            _harness.Environment, new CheckType { CheckId = "alias", AliasNode = "n9" }, static () => "");
        Assert.Equal(new CheckResult("alias", "critical", "Node n9 could not be found"), await _harness.RunOnceAsync(alias));
    }

    private CheckResult? Last(string id) => _harness.Results.LastOrDefault(result => result.CheckId == id);

    private LocalAliasCheck Start(string id, string node = "", string service = "")
    {
        var alias = new LocalAliasCheck(
            _harness.Environment.Aliases, new CheckType { CheckId = id, AliasNode = node, AliasService = service });
        alias.Start();
        return alias;
    }

    private static HealthCheck Check(string id, string status, string service = "web") =>
        new() { Node = "n1", CheckId = id, Name = "name-" + id, Status = status, Output = "out-" + id, ServiceId = service };
}
