using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

public sealed class LocalAgentTests
{
    private static readonly CheckType Ttl = new() { TtlNs = 30 * GoDuration.Second };

    [Fact]
    public async Task Check_ids_and_names_follow_the_service()
    {
        await using var agent = new AgentHarness();
        Assert.Null(agent.AddService(new ServiceDefinition { Name = "web", Id = "w1", Check = Ttl, Checks = [Ttl, Ttl with { CheckId = "own", Name = "mine" }] }));
        Assert.Equal(["own", "service:w1:1", "service:w1:2"], agent.Agent.State.Checks().Select(static check => check.CheckId));
        Assert.Equal("Service 'web' check", agent.Check("service:w1:1").Name);
        Assert.Equal(("mine", "w1", "web", "critical"), (agent.Check("own").Name, agent.Check("own").ServiceId, agent.Check("own").ServiceName, agent.Check("own").Status));
    }

    [Fact]
    public async Task Name_that_DNS_cannot_resolve_is_logged_once()
    {
        var log = new LogLines();
        await using var agent = new AgentHarness(logger: log);
        string longest = new('a', 63);
        foreach (string name in new[] { "shop.api", "shop.api", "shop_api", longest, longest + "b" })
            Assert.Null(agent.AddService(new ServiceDefinition { Name = name }));

        Assert.Equal(
            ["shop.api", longest + "b"],
            log.Lines.Where(static line => line.Contains("via DNS", StringComparison.Ordinal)).Select(static line => line.Split('"')[1]));
    }

    [Fact]
    public async Task Registering_again_keeps_results_and_writes_nothing()
    {
        await using var agent = new AgentHarness();
        var service = new ServiceDefinition { Name = "web", Checks = [Ttl with { Status = "warning" }] };
        Assert.Null(agent.AddService(service));
        Assert.Equal("warning", agent.Check("service:web").Status);
        await agent.Agent.UpdateTtlAsync("service:web", "passing", "fine");
        await agent.SyncAsync();
        int writes = agent.Catalog.Writes;
        for (int i = 0; i < 3; i++)
        {
            Assert.Null(agent.AddService(service));
            await agent.SyncAsync();
        }

        Assert.Equal(("passing", "fine"), (agent.Check("service:web").Status, agent.Check("service:web").Output));
        Assert.Equal(writes, agent.Catalog.Writes);
    }

    [Theory]
    [InlineData(false, new[] { "a", "b" })]
    [InlineData(true, new[] { "b" })]
    public async Task Other_checks_stay_unless_replaced(bool replace, string[] left)
    {
        await using var agent = new AgentHarness();
        agent.AddService(new ServiceDefinition { Name = "web", Checks = [Ttl with { CheckId = "a" }] });
        agent.AddService(new ServiceDefinition { Name = "web", Checks = [Ttl with { CheckId = "b" }] }, replace: replace);
        Assert.Equal(left, agent.Agent.State.Checks().Select(static check => check.CheckId));
    }

    [Theory]
    [InlineData(DefinitionSource.Local, false, false, "Scripts are disabled on this agent; to enable, configure 'enable_script_checks' or 'enable_local_script_checks' to true")]
    [InlineData(DefinitionSource.Remote, true, false, "Scripts are disabled on this agent from remote calls; to enable, configure 'enable_script_checks' to true")]
    [InlineData(DefinitionSource.Local, true, false, null)]
    [InlineData(DefinitionSource.Remote, true, true, null)]
    internal async Task Scripts_need_permission(DefinitionSource source, bool local, bool remote, string? error)
    {
        await using var agent = new AgentHarness(
            config => config with { Checks = config.Checks with { EnableLocalScripts = local, EnableRemoteScripts = remote } });
        var check = new CheckType { Name = "s", ScriptArgs = ["true"], IntervalNs = GoDuration.Hour };
        Assert.Equal(error, agent.Agent.AddCheck(check, "", source, persist: false));
        Assert.Equal(error is null ? 1 : 0, agent.Agent.State.Checks().Count);
    }

    [Fact]
    public async Task Rejected_check_leaves_no_half_registered_service()
    {
        await using var agent = new AgentHarness();
        var script = new CheckType { ScriptArgs = ["true"], IntervalNs = GoDuration.Hour };
        Assert.StartsWith("Scripts are disabled", agent.AddService(new ServiceDefinition { Name = "web", Checks = [Ttl, script] })!, StringComparison.Ordinal);
        Assert.Empty(agent.Agent.State.Services());
        Assert.Empty(agent.Agent.State.Checks());
    }

    [Fact]
    public async Task Services_critical_for_too_long_are_removed()
    {
        await using var agent = new AgentHarness();
        var check = Ttl with { DeregisterCriticalServiceAfterNs = 10 * GoDuration.Second, Status = "critical" };
        agent.AddService(new ServiceDefinition { Name = "sick", Checks = [check] });
        agent.AddService(new ServiceDefinition { Name = "well", Checks = [check] });
        CheckType slow = check with { TtlNs = 3600 * GoDuration.Second };
        agent.AddService(new ServiceDefinition { Name = "without-result", Checks = [slow] });
        await agent.Agent.UpdateTtlAsync("service:sick", "critical", "");
        await agent.Agent.UpdateTtlAsync("service:well", "passing", "");
        agent.Time.Advance(TimeSpan.FromSeconds(25));
        Assert.Empty(agent.Agent.ServicesToReap());
        agent.Host.Start();
        // The requested ten seconds are raised to the one-minute minimum.
        await agent.Agent.UpdateTtlAsync("service:well", "passing", "");
        agent.Time.Advance(TimeSpan.FromSeconds(29));
        await agent.Agent.UpdateTtlAsync("service:well", "passing", "");
        agent.Time.Advance(TimeSpan.FromSeconds(29));
        await Until.True(() => agent.Agent.State.Service("sick") is null, "the sick service goes");
        Assert.NotNull(agent.Agent.State.Service("well"));
        Assert.NotNull(agent.Agent.State.Service("without-result"));
    }

    [Fact]
    public async Task Maintenance_keeps_its_first_reason()
    {
        await using var agent = new AgentHarness();
        agent.AddService(new ServiceDefinition { Name = "web" });
        Assert.Null(agent.Agent.EnableServiceMaintenance("web", "", ""));
        Assert.Null(agent.Agent.EnableServiceMaintenance("web", "later", ""));
        var check = agent.Check("_service_maintenance:web");
        Assert.Equal("Maintenance mode is enabled for this service, but no reason was provided. This is a default message.", check.Notes);
        Assert.Equal(("web", "critical", "Service Maintenance Mode"), (check.ServiceName, check.Status, check.Name));
        Assert.Null(agent.Agent.DisableServiceMaintenance("web"));
        Assert.Null(agent.Agent.DisableServiceMaintenance("web"));
        Assert.Empty(agent.Agent.State.Checks());
    }

    [Fact]
    public async Task Reload_replaces_configured_services_and_keeps_api_registrations()
    {
        await using var agent = new AgentHarness(
            static config => config with
            {
                ServiceDefinitions = [new ServiceDefinition { Name = "old" }, new ServiceDefinition { Name = "stays", Checks = [Ttl] }],
            });
        Assert.Null(agent.Host.Load());
        agent.AddService(new ServiceDefinition { Name = "registered", Checks = [Ttl] });
        await agent.Agent.UpdateTtlAsync("service:stays", "passing", "s");
        await agent.Agent.UpdateTtlAsync("service:registered", "warning", "r");
        await agent.SyncAsync();
        int writes = agent.Catalog.Writes;
        Assert.Null(agent.Host.Reload(agent.Config with
        {
            ServiceDefinitions = [new ServiceDefinition { Name = "stays", Checks = [Ttl] }, new ServiceDefinition { Name = "new" }],
        }));
        await agent.SyncAsync();
        Assert.Equal(["new", "registered", "stays"], agent.Catalog.Services.Keys);
        Assert.Equal("passing", agent.Check("service:stays").Status);
        Assert.Equal("warning", agent.Check("service:registered").Status);
        // One deregistration and one registration; unchanged services cause no writes.
        Assert.Equal(writes + 2, agent.Catalog.Writes);
    }

    [Theory]
    [InlineData("lan_ipv4", "::1", "Service tagged address \"lan_ipv4\" must be a valid ipv4 address")]
    [InlineData("lan_ipv6", "10.0.0.1", "Service tagged address \"lan_ipv6\" must be a valid ipv6 address")]
    [InlineData("wan_ipv6", "10.0.0.1", null)]
    [InlineData("other", "anything", null)]
    public async Task Tagged_addresses_must_match_their_ip_family(string name, string address, string? error)
    {
        await using var agent = new AgentHarness();
        var tagged = Storage.Records.SortedMap<Storage.Records.ServiceAddress>.Create([new(name, new(address, 1))]);
        Assert.Equal(error, agent.AddService(new ServiceDefinition { Name = "web", TaggedAddresses = tagged }));
    }
}
