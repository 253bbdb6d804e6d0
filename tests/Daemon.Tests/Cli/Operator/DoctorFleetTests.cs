using System.Text.Json;
using static Consul.Fast.Daemon.Tests.Cli.DoctorStubs;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests that <c>doctor</c> distinguishes the ordinary failures of a fleet from services that are down.</summary>
public sealed class DoctorFleetTests
{
    private static readonly object s_alive = new { CheckID = "serfHealth", Status = "passing" };
    private static readonly object s_failed = new { CheckID = "serfHealth", Status = "critical" };
    private static readonly object s_nodeMaintenance = new { CheckID = "_node_maintenance", Status = "critical", Notes = "kernel" };

    [Fact]
    public async Task Dead_service_precedes_the_partial_failures_of_a_fleet()
    {
        object[] shops = [.. Enumerable.Range(0, 2997).Select(static i => Host(i, $"shop-{i % 100}", i % 101 == 0 ? Failing($"shop-{i % 100}") : s_alive))];

        CliRun ordinary = await RunAsync(shops);
        CliRun outage = await RunAsync([.. shops, .. Enumerable.Range(2997, 3).Select(static i => Host(i, "payments", Failing("payments")))]);

        Assert.Equal((0, 2), (ordinary.Exit, outage.Exit));
        Assert.StartsWith(
            "ADVISORY  services: shop-0 has 29 of 30 instances healthy (1 critical): shop-0 on h0 is critical;", ordinary.Out,
            StringComparison.Ordinal);
        Assert.Equal(
            "WARNING   services: payments has no healthy instance (3 critical): payments on h2997 is critical; failing check \"up\": refused",
            outage.Out.Split('\n')[0]);
    }

    [Fact]
    public async Task Critical_check_of_a_node_excludes_its_services()
    {
        CliRun run = await RunAsync(Host(0, "web", new { CheckID = "disk", Name = "disk", Status = "critical", Output = "full" }));

        Assert.Equal(2, run.Exit);
        Assert.StartsWith(
            "WARNING   services: web has no healthy instance (1 critical): the node h0 is critical; failing check \"disk\": full\n", run.Out,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Maintenance_is_an_advisory_even_while_the_host_is_off()
    {
        CliRun run = await RunAsync(Host(0, "api", Failing("api")), Host(1, "api"), Host(2, "web", s_failed, s_nodeMaintenance, Failing("web")));

        Assert.Equal(0, run.Exit);
        Assert.StartsWith(
            """
            ADVISORY  services: web has no healthy instance (1 in maintenance): the node h2 is in maintenance mode (kernel). When the work is done, disable it on h2
                      $ consul-fast maint -disable
            ADVISORY  services: api has 1 of 2 instances healthy
            """,
            run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Service_is_down_if_its_only_instance_outside_maintenance_fails() => Assert.StartsWith(
        "WARNING   services: web has no healthy instance (1 critical, 1 in maintenance): Web on h1 is critical",
        (await RunAsync(Host(0, "web", s_nodeMaintenance), Host(1, "Web", Failing("Web")))).Out, StringComparison.Ordinal);

    [Fact]
    public async Task Sidecar_shares_the_maintenance_of_its_service()
    {
        CliRun run = await RunAsync(new
        {
            Node = "h0",
            Services = (object[])[new { ID = "web", Service = "web" }, new { ID = "proxy", Service = "proxy", Proxy = new { DestinationServiceID = "web" } }],
            Checks = (object[])[new { CheckID = "_service_maintenance:web", Status = "critical", ServiceID = "web" }, Failing("proxy")],
        });

        Assert.Equal(0, run.Exit);
        Assert.Contains("proxy has no healthy instance (1 in maintenance): web on h0 is in maintenance mode", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 2, 0, "ADVISORY  services: the agent on h0 has failed")]
    [InlineData(3, 10, 0, "ADVISORY  services: 3 of 10 agents have failed (h0, h1, h2)")]
    [InlineData(4, 10, 2, "CRITICAL  services: 4 of 10 agents have failed (h0, h1, h2 and 1 more)")]
    [InlineData(50, 1000, 0, "ADVISORY  services: 50 of 1000 agents")]
    [InlineData(51, 1000, 2, "CRITICAL  services: 51 of 1000 agents")]
    public async Task Only_many_failed_agents_affect_the_exit_code(int failed, int agents, int exit, string finding)
    {
        CliRun run = await RunAsync([.. Enumerable.Range(0, agents).Select(i => Host(i, "web", i < failed ? s_failed : s_alive))]);

        Assert.Equal(exit, run.Exit);
        Assert.StartsWith(finding, run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"BackupsDisabled\":true", "ADVISORY  backups: no server saves snapshots on a schedule")]
    [InlineData("\"BackupsFresh\":false", "No problems found")]
    [InlineData("\"BackupsFresh\":true", "OK        backups")]
    public async Task Backups_need_one_server_with_a_schedule(string field, string expected)
    {
        using StubAgent agent = CreateAgent(Describe("s1", "\"BackupsDisabled\":true"), Describe("s2", field));

        CliRun run = await agent.Run("doctor", "-only=backups");

        Assert.Equal(0, run.Exit);
        Assert.StartsWith(expected, run.Out, StringComparison.Ordinal);

        static string Describe(string name, string value) =>
            Voter(name).Replace("\"Version\"", $"{value},\"Version\"", StringComparison.Ordinal);
    }

    private static object Failing(string service) =>
        new { CheckID = "up", Name = "up", Status = "critical", ServiceID = service, Output = "refused" };

    private static object Host(int number, string service, params object[] checks) => new
    {
        Node = $"h{number}",
        Services = (object[])[new { ID = service, Service = service }],
        Checks = checks.DefaultIfEmpty(s_alive),
    };

    private static async Task<CliRun> RunAsync(params object[] nodes)
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond("GET /v1/internal/ui/nodes?stale=", JsonSerializer.Serialize(nodes));
        return await agent.Run("doctor", "-only=services");
    }
}
