using System.Text.Json;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests the peering commands against the output of Consul 1.16, and the findings of <c>doctor</c> about peerings.</summary>
public sealed class PeeringCommandTests
{
    private const string Entry = "GET /v1/config/exported-services/default";
    private const string EntryList = "GET /v1/config/exported-services";

    private static readonly JsonElement[] s_recorded =
    [
        .. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors", "peering", "cli.jsonl"))
            .Select(static line => JsonElement.Parse(line)),
    ];

    [Fact]
    public async Task Commands_print_what_Consul_printed()
    {
        string east = GetOutput("read -name=east -format=json").Trim();
        const string Second = """{"Name":"second","State":"ACTIVE","Meta":{"a":"b"}}""";
        using StubAgent agent = new StubAgent()
            .Respond("GET /v1/peering/east", east).Respond("GET /v1/peerings", $"[{east}]").Respond("PUT /v1/config?cas=0", "true");
        int replayed = 0;
        foreach (JsonElement run in s_recorded)
        {
            string[] args = GetArguments(run);
            var expected = new CliRun(run.GetProperty("exit").GetInt32(), $"{run.GetProperty("stdout")}", $"{run.GetProperty("stderr")}");
            switch (args)
            {
                case ["config" or "snapshot", ..]:
                    continue;
                case [_, "generate-token", _, ..]:
                    agent.Respond(
                        "POST /v1/peering/token", expected.Out[0] == '{' ? expected.Out : $$"""{"PeeringToken":"{{expected.Out.Trim()}}"}""");
                    break;
                case [_, "establish", "-name=second", ..]:
                    agent.Respond("POST /v1/peering/establish", "{}").Respond("GET /v1/peerings", $"[{east},{Second}]");
                    break;
                case [_, "establish", "-name=again", ..]:
                    agent.Respond("POST /v1/peering/establish", "a new peering token must be generated: invalid peering establishment secret", 403);
                    break;
                case [_, "delete", var name]:
                    agent.Respond($"DELETE /v1/peering/{name["-name=".Length..]}", "");
                    break;
            }

            Assert.Equal(expected, await agent.Run(args));
            replayed++;
        }

        Assert.Equal(s_recorded.Length - 2, replayed);
        Assert.Contains("""POST /v1/peering/token {"PeerName":"second","Meta":{"env":"test"}}""", agent.Requests);
        Assert.Contains(
            """POST /v1/peering/token {"PeerName":"third","ServerExternalAddresses":["a.example:8503","b.example:8503"]}""", agent.Requests);
    }

    [Fact]
    public async Task Token_can_come_from_standard_input()
    {
        using StubAgent agent = new StubAgent().Respond("POST /v1/peering/establish", "{}");
        CliRun run = await CliRun.Create(
            ["peering", "establish", "-name=east", "-peering-token=-"], new() { ["CONSUL_HTTP_ADDR"] = agent.Address }, "YWJj\n"u8.ToArray());
        Assert.Equal(0, run.Exit);
        Assert.Equal(["""POST /v1/peering/establish {"PeerName":"east","PeeringToken":"YWJj"}"""], agent.Requests);
    }

    [Fact]
    public async Task File_without_an_at_sign_is_reported()
    {
        using var agent = new StubAgent();
        CliRun run = await agent.Run("peering", "establish", "-name=east", $"-peering-token={typeof(StubAgent).Assembly.Location}");
        Assert.Equal((1, "-peering-token names a file; put @ before its name\n"), (run.Exit, run.Error));
    }

    [Theory]
    [InlineData("@")]
    [InlineData("@eyJDQSI6c2VjcmV0")]
    public async Task Token_after_an_at_sign_is_not_printed(string token)
    {
        using var agent = new StubAgent();
        CliRun run = await agent.Run("peering", "establish", "-name=east", $"-peering-token={token}");
        Assert.Equal((1, "Error reading the peering token: @ must be followed by a file name; pass the token itself without @\n"), (run.Exit, run.Error));
    }

    [Fact]
    public async Task Resume_names_the_peering()
    {
        using StubAgent agent = new StubAgent().Respond("PUT /v1/operator/peering-resume/east", "");
        Assert.Equal("Resumed peering east\n", (await agent.Run("peering", "resume", "-name=east")).Out);
    }

    [Fact]
    public async Task Export_adds_only_the_missing_consumers_with_check_and_set()
    {
        using StubAgent agent = new StubAgent().Respond(Entry, GetOutput("config read")).Respond("PUT /v1/config?cas=145", "true");
        Assert.Equal(0, (await agent.Run("services", "export", "-name=web", "-consumer-peers=west,north")).Exit);
        Assert.Contains(
            """[{"Name":"web","Consumers":[{"Peer":"west"},{"Peer":"north"}]},{"Name":"native","Consumers":[{"Peer":"west"},{"Peer":"other"}]}]""",
            agent.Requests[^1], StringComparison.Ordinal);

        CliRun misspelled = await agent.Run("services", "export", "-name=web", "-consumer-peers=North");
        Assert.StartsWith("Warning: this export has no effect: North is not a valid peer name", misspelled.Error, StringComparison.Ordinal);

        agent.Respond("PUT /v1/config?cas=145", "false");
        Assert.Equal(
            new CliRun(1, "", "Config entry was changed during update. Please try again\n"),
            await agent.Run("services", "export", "-name=db", "-consumer-peers=west"));
    }

    [Theory]
    [InlineData("-name=consul -consumer-peers=west", "\"consul\" cannot be exported")]
    [InlineData("-name=web -consumer-peers=west,", "a name is empty")]
    [InlineData("-name=web -consumer-partitions=a", "Enterprise")]
    public async Task Export_that_would_have_no_effect_is_rejected(string flags, string error)
    {
        using var agent = new StubAgent();
        CliRun run = await agent.Run(["services", "export", .. flags.Split(' ')]);
        Assert.Equal((1, 0), (run.Exit, agent.Requests.Count));
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exported_services_are_listed_by_peer_and_by_service()
    {
        using StubAgent agent = new StubAgent()
            .Respond("GET /v1/peering/west", """{"StreamStatus":{"ExportedServices":["db","web"]}}""")
            .Respond("GET /v1/exported-services", """
                [{"Service":"db","Consumers":{"Peers":["east","west"]}},{"Service":"web","Consumers":{"Peers":["west"]}}]
                """);
        Assert.Equal("db\nweb\n", (await agent.Run("peering", "exported-services", "-name=west")).Out);
        Assert.Equal("[\"db\",\"web\"]\n", (await agent.Run("peering", "exported-services", "-name=west", "-format=json")).Out);
        Assert.Equal(
            "Service  Consumer Peers\ndb       east, west\nweb      west\n", (await agent.Run("services", "exported-services")).Out);
        CliRun filtered = await agent.Run("services", "exported-services", "-format=json", "-filter=east in Consumers.Peers");
        Assert.Equal("db", Assert.Single(JsonElement.Parse(filtered.Out).EnumerateArray()).GetProperty("Service").GetString());
        Assert.Equal("No exported services found\n", (await agent.Run("services", "exported-services", "-filter=Service == x")).Out);
        Assert.Equal(1, (await agent.Run("services", "exported-services", "-filter=Port == 1")).Exit);
    }

    [Fact]
    public async Task Doctor_names_each_broken_peering_and_each_export_without_effect()
    {
        using StubAgent agent = DoctorStubs.CreateAgent(DoctorStubs.Voter("s1"))
            .Respond("GET /v1/operator/peering-health", """
                [{"Name":"a","State":"FAILING","Problem":"the connection was lost","LastError":"refused\u001b","LastErrorTime":"T"},
                 {"Name":"b","State":"FAILING","Problem":"gone","NeedsNewToken":true},
                 {"Name":"c","State":"ACTIVE","ResourceErrors":["web is too large"],"Throttled":true,"ImportedServices":2},
                 {"Name":"d","State":"PENDING"},{"Name":"e","State":"PENDING","Problem":"paused","Paused":true},
                 {"Name":"f","State":"ESTABLISHING","Problem":"paused","Paused":true,"Dialer":true}]
                """)
            .Respond(EntryList, """[{"Services":[{"Name":"consul","Consumers":[{"Peer":"a"},{"Peer":"B"}]}]}]""");
        CliRun run = await agent.Run("doctor", "-only=peering");
        Assert.Equal(2, run.Exit);
        Assert.Equal(
            [
                @"WARNING   peering: peering a is FAILING: the connection was lost; last error at T: refused\x1b",
                "WARNING   peering: peering b is FAILING: gone. Connect it with a new token, or delete it",
                "WARNING   peering: peering c is incomplete: web is too large",
                "WARNING   peering: imports from c lag, because they exceed limits.peering_import_rate",
                "WARNING   peering: peering e is PENDING: paused. Resume it only if that cluster no longer runs. "
                    + "If this cluster has other addresses, give the peer a new token instead",
                "WARNING   peering: peering f is ESTABLISHING: paused. Resume it only if that cluster no longer runs",
                "ADVISORY  peering: the exported-services entry lists the service consul, which is never exported",
                "ADVISORY  peering: the exported-services entry names peerings that do not exist: B",
                "NOTE      peering: peering d is PENDING: no token has been used for it yet",
                "NOTE      peering: peering c is ACTIVE; services: 2 imported, 0 exported",
            ],
            run.Out.Split('\n').Where(static line => line is [not ' ', ..]));
    }

    [Fact]
    public async Task Doctor_distinguishes_missing_exports_from_hidden_ones()
    {
        using StubAgent agent = DoctorStubs.CreateAgent(DoctorStubs.Voter("s1"))
            .Respond("GET /v1/operator/peering-health", """[{"Name":"a","State":"ACTIVE"}]""").Respond(EntryList, "[]");
        Assert.Equal(0, (await agent.Run("doctor", "-only=peering")).Exit);
        agent.Headers["X-Consul-Results-Filtered-By-ACLs"] = "true";
        CliRun hidden = await agent.Run("doctor", "-only=peering");
        Assert.Equal(1, hidden.Exit);
        Assert.Contains("(requires mesh:read)", hidden.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Doctor_needs_the_permission_only_where_peering_is_expected()
    {
        using StubAgent agent = DoctorStubs.CreateAgent("""{"Address":"10.0.0.1:8300",""" + DoctorStubs.Voter("s1")[1..])
            .Respond("GET /v1/operator/peering-health", "Permission denied", 403);
        Assert.DoesNotContain("peering", (await agent.Run("doctor")).Out, StringComparison.Ordinal);
        agent.Respond("GET /v1/agent/self", DoctorStubs.Self(DoctorStubs.Secured + ""","PeeringEnabled":true"""));
        Assert.Contains("(requires peering:read)", (await agent.Run("doctor")).Out, StringComparison.Ordinal);
    }

    private static string[] GetArguments(JsonElement run) => [.. run.GetProperty("args").EnumerateArray().Select(static arg => $"{arg}")];

    private static string GetOutput(string command) =>
        $"{s_recorded.First(run => string.Join(' ', GetArguments(run)).Contains(command, StringComparison.Ordinal)).GetProperty("stdout")}";
}
