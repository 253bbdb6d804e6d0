using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>A service never silently loses a check, because it would then appear healthy forever.</summary>
public sealed class LostCheckTests : IDisposable
{
    private static readonly CheckType Alive = new() { CheckId = "alive", Name = "alive", TtlNs = GoDuration.Minute };

    private readonly string _directory = Directory.CreateTempSubdirectory("checks-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("alive")]
    [InlineData("ALIVE")]
    public async Task Check_ID_belongs_to_the_first_service_that_uses_it(string id)
    {
        await using AgentHarness agent = Create();
        Assert.Null(agent.AddService(Service("a", Alive)));
        string error = $"CheckID \"{id}\" of service \"b\" belongs to service \"a\" already; check IDs must be unique per agent";
        Assert.Equal(error, agent.AddService(Service("b", Alive with { CheckId = id })));
        Assert.Null(agent.Agent.State.Service("b"));
        Assert.Null(agent.AddService(Service("b")));
        Assert.Equal(error, AddCheck(agent, Alive with { CheckId = id, ServiceId = "b" }));
        Assert.StartsWith($"CheckID \"{id}\" of the node belongs to service \"a\"", AddCheck(agent, Alive with { CheckId = id }), StringComparison.Ordinal);
        Assert.Equal("a", agent.Check("alive").ServiceId);
        // The owning service may redefine the check, and removing the check frees its ID.
        Assert.Null(agent.AddService(Service("a", Alive with { Notes = "new" })));
        Assert.Null(agent.Agent.RemoveCheck("alive"));
        Assert.Null(agent.AddService(Service("b", Alive)));
    }

    [Fact]
    public async Task Next_instance_with_the_same_check_gets_one_of_its_own()
    {
        await using AgentHarness agent = Create();
        var health = new CheckType { CheckId = "health", Name = "health", Tcp = "127.0.0.1:1", IntervalNs = GoDuration.Hour };
        for (int i = 0; i < 2; i++)
        {
            Assert.Null(agent.AddService(Service("web-1", health)));
            Assert.Null(agent.AddService(Service("web-2", health)));
        }

        Assert.Equal(
            ["health web-1", "health@web-2 web-2"], agent.Agent.State.Checks().Select(static check => $"{check.CheckId} {check.ServiceId}"));
        Assert.Null(agent.Agent.RemoveService("web-1"));
        agent.Agent.State.UpdateCheck("health@web-2", CheckStatus.Passing, "");
        Assert.Null(agent.AddService(Service("web-2", health)));
        Assert.Equal(("web-2", CheckStatus.Passing), (agent.Check("health").ServiceId, agent.Check("health").Status));
        Assert.Equal(1, agent.Agent.RunningChecks.Monitors);
    }

    [Fact]
    public async Task One_registration_cannot_use_an_ID_for_two_checks()
    {
        await using AgentHarness agent = Create();
        Assert.Null(agent.AddService(Service("a", Alive, Alive)));
        Assert.Equal(
            "CheckID \"alive\" is given to two different checks", agent.AddService(Service("a", Alive, Alive with { TtlNs = GoDuration.Hour })));
    }

    [Fact]
    public async Task Duplicate_check_IDs_in_config_files_are_made_unique()
    {
        await using AgentHarness agent = Create(static config => config with
        {
            ServiceDefinitions = [Service("a", Alive), Service("b", Alive), Service("c", Alive, Alive with { Notes = "second" })],
            CheckDefinitions = [Alive],
        });
        Assert.Null(agent.Host.Load());
        Assert.Null(agent.Host.Reload(agent.Config));
        Assert.Equal(
            ["alive a", "alive@b b", "alive@c c", "alive@c:2 c", "alive@node "],
            agent.Agent.State.Checks().Select(static check => $"{check.CheckId} {check.ServiceId}"));
        Assert.Equal(5, agent.Agent.RunningChecks.Ttls);
    }

    [Fact]
    public void Shared_check_ids_and_wildcard_addresses_in_files_are_warnings()
    {
        ServiceDefinition[] services = [Service("a", Alive), Service("b", Alive, Alive with { Notes = "" }), Service("c") with { Address = "0.0.0.0" }];
        Assert.Equal(
            [
                "service \"c\": Invalid service address: 0.0.0.0",
                "CheckID \"alive\" of service \"b\" belongs to service \"a\" already; check IDs must be unique per agent",
                "CheckID \"alive\" of service \"b\" belongs to service \"a\" already; check IDs must be unique per agent",
                "CheckID \"alive\" of the node belongs to service \"a\" already; check IDs must be unique per agent",
            ],
            ServiceRegistration.FindWarnings(services, [Alive]));
        Assert.Empty(ServiceRegistration.FindErrors(services, [Alive]));
    }

    [Theory]
    [InlineData("ttl = \"1m\", status = \"Passing\"", null, "the status must be passing, warning or critical, not \"Passing\"")]
    [InlineData("http = \"http://x\"", "Interval must be > 0 for Script, HTTP, H2PING, or TCP checks", null)]
    [InlineData("ttl = \"1m\", status = \"passing\"", null, null)]
    public void Check_in_a_file_is_an_error_only_if_it_cannot_run(string check, string? error, string? warning)
    {
        AgentConfig config = ConfigSetup.Server($$"""service { name = "a", check = { {{check}} } }""").Config;
        Assert.Equal(
            error is null ? [] : [$"check \"service:a\": {error}"],
            ServiceRegistration.FindErrors(config.ServiceDefinitions, config.CheckDefinitions));
        Assert.Equal(
            warning is null ? [] : [$"check \"service:a\": {warning}"],
            ServiceRegistration.FindWarnings(config.ServiceDefinitions, config.CheckDefinitions));
    }

    [Fact]
    public async Task Replacing_the_checks_of_a_service_leaves_it_in_maintenance()
    {
        await using AgentHarness agent = Create();
        agent.AddService(Service("a", Alive));
        agent.Agent.EnableServiceMaintenance("a", "", "");
        Assert.Null(agent.AddService(Service("a", Alive with { CheckId = "other" }), replace: true));
        Assert.Equal(["_service_maintenance:a", "other"], agent.Agent.State.Checks().Select(static check => check.CheckId));
    }

    [Theory]
    [InlineData("{\"Check\":{\"Node\"")]
    [InlineData("")]
    public async Task Corrupt_file_is_repaired_and_its_check_is_critical(string damage)
    {
        await using (AgentHarness first = Create())
        {
            first.AddService(Service("a", Alive));
            await first.Agent.UpdateTtlAsync("alive", CheckStatus.Passing, "");
        }

        await File.WriteAllTextAsync(GetFile("checks", "alive"), damage);
        await File.WriteAllTextAsync(GetFile("services", "a"), damage);
        await using (AgentHarness second = Create())
        {
            Assert.Null(second.Host.Load());
            Assert.Equal(("a", CheckStatus.Critical), (second.Check("alive").ServiceId, second.Check("alive").Status));
            Assert.Null(await second.Agent.UpdateTtlAsync("alive", CheckStatus.Passing, ""));
        }

        await using AgentHarness third = Create();
        Assert.Null(third.Host.Load());
        Assert.Equal(CheckStatus.Passing, third.Check("alive").Status);
    }

    [Fact]
    public async Task File_that_was_removed_does_not_come_back()
    {
        await using (AgentHarness first = Create()) first.AddService(Service("a", Alive));
        File.Delete(GetFile("checks", "alive"));
        await using AgentHarness second = Create();
        Assert.Null(second.Host.Load());
        Assert.Empty(second.Agent.State.Checks());
        Assert.False(File.Exists(GetFile("copies/checks", "alive")));
    }

    [Fact]
    public async Task Unreadable_check_leaves_its_service_critical_until_it_is_reregistered()
    {
        ServiceDefinition service = Service("a", Alive with { CheckId = "" });
        await using (AgentHarness first = Create()) first.AddService(service);
        // Data directories from older versions have no backup copies.
        Directory.Delete(Path.Combine(_directory, "copies"), recursive: true);
        await File.WriteAllTextAsync(GetFile("checks", "service:a"), "{");
        await using AgentHarness second = Create();
        Assert.Null(second.Host.Load());
        Assert.Equal(("a", CheckStatus.Critical), (second.Check("service:a").ServiceId, second.Check("service:a").Status));
        Assert.Null(second.AddService(service));
        Assert.Null(await second.Agent.UpdateTtlAsync("service:a", CheckStatus.Passing, ""));
        Assert.Equal(CheckStatus.Passing, second.Check("service:a").Status);
    }

    [Fact]
    public async Task Disallowed_script_check_is_retained_as_critical()
    {
        var script = new CheckType { CheckId = "s", Name = "s", ScriptArgs = ["/bin/true"], IntervalNs = GoDuration.Hour };
        Func<AgentConfig, AgentConfig> scripts = static config => config with { Checks = config.Checks with { EnableRemoteScripts = true } };
        await using (AgentHarness first = Create(scripts)) Assert.Null(first.AddService(Service("a", script)));
        await using (AgentHarness second = Create())
        {
            Assert.Null(second.Host.Load());
            Assert.Equal(CheckStatus.Critical, second.Check("s").Status);
            Assert.StartsWith("Scripts are disabled on this agent", second.Check("s").Output, StringComparison.Ordinal);
        }

        await using AgentHarness third = Create(scripts);
        Assert.Null(third.Host.Load());
        Assert.Equal(1, third.Agent.RunningChecks.Monitors);
    }

    [Fact]
    public async Task Configured_check_takes_the_ID_and_the_persisted_check_is_renamed()
    {
        await using (AgentHarness first = Create())
        {
            first.AddService(Service("b", Alive));
            await first.Agent.UpdateTtlAsync("alive", CheckStatus.Passing, "");
        }

        Func<AgentConfig, AgentConfig> configured = static config => config with { ServiceDefinitions = [Service("a", Alive)] };
        for (int start = 0; start < 2; start++)
        {
            await using AgentHarness agent = Create(configured);
            Assert.Null(agent.Host.Load());
            // The persisted result belonged to the other service, so it is not used.
            Assert.Equal(("a", CheckStatus.Critical), (agent.Check("alive").ServiceId, agent.Check("alive").Status));
            Assert.Equal(("b", CheckStatus.Critical), (agent.Check("alive@b").ServiceId, agent.Check("alive@b").Status));
            Assert.Equal(2, agent.Agent.RunningChecks.Ttls);
        }
    }

    [Fact]
    public async Task Reload_that_cannot_be_applied_changes_nothing()
    {
        await using AgentHarness agent = Create(static config => config with
        {
            ServiceDefinitions = [Service("a", Alive), Service("b", Alive with { CheckId = "b1" })],
        });
        Assert.Null(agent.Host.Load());
        agent.AddService(Service("api", Alive with { CheckId = "api1" }));
        await agent.Agent.UpdateTtlAsync("alive", CheckStatus.Passing, "fine");
        await agent.SyncAsync();
        int writes = agent.Catalog.Registrations.Count;
        AgentConfig broken = agent.Config with { ServiceDefinitions = [Service("c"), Service("", Alive)] };
        Assert.Equal("Failed to register service \"\": Service name missing", agent.Host.Reload(broken));
        Assert.Equal(["a", "api", "b"], agent.Agent.State.Services().Select(static service => service.Id));
        Assert.Equal(["alive", "api1", "b1"], agent.Agent.State.Checks().Select(static check => check.CheckId));
        Assert.Equal(("passing", "fine"), (agent.Check("alive").Status, agent.Check("alive").Output));
        await agent.SyncAsync();
        Assert.Equal(writes, agent.Catalog.Registrations.Count);
        Assert.Equal(["a", "api", "b"], agent.Catalog.Services.Keys);
    }

    [Fact]
    public async Task Check_that_moves_to_another_service_loses_its_status()
    {
        await using AgentHarness agent = Create(static config => config with { ServiceDefinitions = [Service("a", Alive), Service("b")] });
        Assert.Null(agent.Host.Load());
        await agent.Agent.UpdateTtlAsync("alive", CheckStatus.Passing, "");
        Assert.Null(agent.Host.Reload(agent.Config with { ServiceDefinitions = [Service("a"), Service("b", Alive)] }));
        Assert.Equal(("b", CheckStatus.Critical), (agent.Check("alive").ServiceId, agent.Check("alive").Status));
    }

    [Fact]
    public async Task Renamed_check_is_registered_before_the_old_one_is_deregistered()
    {
        await using AgentHarness agent = Create(static config => config with { ServiceDefinitions = [Service("a", Alive)] });
        Assert.Null(agent.Host.Load());
        await agent.SyncAsync();
        var left = new List<string>();
        agent.Catalog.FailDeregister = request =>
        {
            left.AddRange(agent.Catalog.Checks.Keys.Where(id => id != request.CheckId));
            return null;
        };
        Assert.Null(agent.Host.Reload(agent.Config with { ServiceDefinitions = [Service("a", Alive with { CheckId = "zz" })] }));
        await agent.SyncAsync();
        Assert.Equal(["zz"], left);
        Assert.Equal(["zz"], agent.Catalog.Checks.Keys);
    }

    [Fact]
    public async Task ID_that_differs_only_in_case_replaces_the_original()
    {
        await using (AgentHarness first = Create())
        {
            first.AddService(Service("web", Alive));
            await first.SyncAsync();
            Assert.Null(first.AddService(Service("Web", Alive with { CheckId = "Alive" })));
            await first.SyncAsync();
            await first.SyncAsync();
            Assert.Equal("Web", first.Catalog.Services["web"].Id);
            Assert.Equal("Web", first.Catalog.Checks["alive"].ServiceId);
            Assert.Equal(1, first.Agent.RunningChecks.Ttls);
        }

        await using AgentHarness second = Create();
        Assert.Null(second.Host.Load());
        Assert.Equal(["Web"], second.Agent.State.Services().Select(static service => service.Id));
        Assert.Equal(["Alive"], second.Agent.State.Checks().Select(static check => check.CheckId));
        Assert.Null(second.Agent.RemoveService("WEB"));
        await Until.True(() => Directory.GetFiles(_directory, "*", SearchOption.AllDirectories).Length == 0, "an empty data directory");
    }

    [Fact]
    public async Task Nothing_is_removed_from_the_catalog_in_the_middle_of_a_reload()
    {
        using var fixture = new SyncFixture();
        fixture.AddService("a");
        fixture.AddCheck("a1", "a");
        await fixture.FullAsync();
        int writes = fixture.Catalog.Writes;
        fixture.State.Hold();
        fixture.State.RemoveService("a");
        await fixture.ChangesAsync();
        await fixture.FullAsync();
        fixture.AddService("a");
        fixture.AddCheck("a1", "a");
        fixture.State.Release();
        await fixture.ChangesAsync();
        Assert.Equal(writes, fixture.Catalog.Writes);
    }

    private static ServiceDefinition Service(string name, params CheckType[] checks) => new() { Name = name, Checks = checks };

    private static string? AddCheck(AgentHarness agent, CheckType check) =>
        agent.Agent.AddCheck(check, "", DefinitionSource.Remote, persist: true);

    private AgentHarness Create(Func<AgentConfig, AgentConfig>? configure = null) => new(configure, _directory);

    private string GetFile(string folder, string id) =>
        Path.Combine(_directory, folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id))));
}
