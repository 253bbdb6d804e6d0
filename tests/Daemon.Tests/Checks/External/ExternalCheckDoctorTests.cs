using System.Text.Json;
using Consul.Fast.Daemon.Tests.Cli;
using static Consul.Fast.Daemon.Tests.Cli.DoctorStubs;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class ExternalCheckDoctorTests
{
    private const string Locks = "GET /v1/kv/consul-fast/external-checks/?recurse=&stale=";
    private const string Esm = """{"Node":"s1","Services":[{"ID":"esm","Service":"consul-esm"}],"Checks":[{"CheckID":"serfHealth","Status":"passing"}]}""";
    private const string Pinged = """{"Node":"old","Checks":[{"CheckID":"externalNodeHealth","Status":"passing"}]}""";

    [Theory]
    [InlineData(404, "no agent runs the check \"port\" on db, so the status never changes")]
    [InlineData(403, "cannot verify that an agent runs the check \"port\" on db (requires key:read on consul-fast/external-checks/)")]
    public async Task Definition_without_a_runner_is_an_advisory(int status, string finding)
    {
        CliRun run = await RunAsync([Database("")], "", status);
        Assert.Contains($"ADVISORY  services: {finding}", run.Out);
        Assert.Equal(0, run.Exit);
    }

    [Theory]
    [InlineData("up", "external-node", "", null)]
    [InlineData("up", "zone", "", "no agent runs the check")]
    [InlineData("", "external-node", "", "there is no result yet for the check \"port\" on db")]
    [InlineData("Not run: db is outside allowed_networks", "external-node", "",
        "WARNING   services: the status never changes for the check \"port\" on db, because db is outside allowed_networks")]
    [InlineData("up", "external-node", "its token lacks", "WARNING   services: runner cannot update all external checks: its token lacks")]
    public async Task Findings_follow_from_the_holder_and_the_output(string output, string selects, string problem, string? finding)
    {
        CliRun run = await RunAsync([Database(output)], $"[{Holder(selects, problem)}]");
        if (finding is null) Assert.StartsWith("OK", run.Out);
        else Assert.Contains(finding, run.Out);
    }

    [Fact]
    public async Task Group_is_reviewed_while_consul_esm_is_passing() => Assert.Contains(
        "runner cannot update", (await RunAsync([Database("up"), Esm], $"[{Holder("external-node", "once consul-esm stops")}]")).Out);

    [Fact]
    public async Task Overlapping_groups_are_reported() => Assert.Contains(
        "several groups run the check", (await RunAsync([Database("up")], $"[{Holder("external-node")},{Holder("external-node")}]")).Out);

    [Fact]
    public async Task Ping_check_is_a_leftover_unless_consul_esm_is_passing()
    {
        Assert.Contains("consul-esm has left the check \"externalNodeHealth\" on old", (await RunAsync([Pinged], "", 404)).Out);
        Assert.StartsWith("OK", (await RunAsync([Pinged, Database(""), Esm], "", 404)).Out);
    }

    [Theory]
    [InlineData("passing", false)]
    [InlineData("critical", true)]
    public async Task Renamed_consul_esm_is_recognized_by_its_check(string status, bool isLeftover)
    {
        string renamed = $$"""
            {"Node":"s1","Services":[{"ID":"monitor:1","Service":"monitor"}],"Checks":[{"CheckID":"serfHealth","Status":"passing"},
            {"CheckID":"monitor:1:agent-ttl","Name":"Consul External Service Monitor Alive","ServiceID":"monitor:1","Status":"{{status}}"}]}
            """;
        CliRun run = await RunAsync([Pinged, renamed], "", 404);
        Assert.Equal((isLeftover, isLeftover ? 2 : 0), (run.Out.Contains("consul-esm has left", StringComparison.Ordinal), run.Exit));
    }

    [Theory]
    [InlineData("", "zone", "no agent runs the check \"port\" on db")]
    [InlineData("", "external-node", "there is no result yet for the check \"port\" on db")]
    [InlineData("Not run: it is a script", "external-node", "the status never changes for the check \"port\" on db, because it is a script")]
    [InlineData("refused", "external-node", "postgres on db is critical; failing check")]
    public async Task Critical_check_has_one_finding(string output, string selects, string cause)
    {
        CliRun run = await RunAsync([Database(output, "critical")], $"[{Holder(selects)}]");
        Assert.Contains($"has no healthy instance (1 critical): {cause}", GetOnlyFinding(run));
        Assert.Equal(2, run.Exit);
    }

    [Fact]
    public async Task Problem_of_the_runner_is_not_repeated_for_its_checks() => Assert.Contains(
        "runner cannot update", GetOnlyFinding(await RunAsync([Database("")], $"[{Holder("external-node", "its token lacks")}]")));

    [Fact]
    public async Task Problem_of_the_queried_agent_is_not_repeated_for_its_checks()
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond("GET /v1/internal/ui/nodes?stale=", $"[{Database("")}]")
            .Respond("GET /v1/agent/self", Self(stats: """ "external_checks":{"error":"Permission denied"} """));
        Assert.Contains("s1 cannot run external checks", GetOnlyFinding(await agent.Run("doctor", "-only=services")));
    }

    private static string GetOnlyFinding(CliRun run) => Assert.Single(run.Out.Split('\n'), static line => line.Contains(" services: "));

    private static string Database(string output, string status = "passing") => $$$"""
        {"Node":"db","Meta":{"external-node":"true"},"Services":[{"ID":"postgres"}],"Checks":[
          {"Node":"db","CheckID":"port","ServiceID":"postgres","Status":"{{{status}}}","Output":"{{{output}}}","Definition":{"TCP":"db:5432"}}]}
        """;

    private static string Holder(string selects, string problem = "") => JsonSerializer.Serialize(new
    {
        Session = "held",
        Value = JsonSerializer.SerializeToUtf8Bytes(
            new { Node = "runner", NodeMeta = new Dictionary<string, string> { [selects] = "true" }, Problem = problem }),
    });

    private static async Task<CliRun> RunAsync(string[] nodes, string locks, int status = 200)
    {
        using StubAgent agent = CreateAgent(Voter("s1"))
            .Respond("GET /v1/internal/ui/nodes?stale=", $"[{string.Join(',', nodes)}]").Respond(Locks, locks, status);
        return await agent.Run("doctor", "-only=services");
    }
}
