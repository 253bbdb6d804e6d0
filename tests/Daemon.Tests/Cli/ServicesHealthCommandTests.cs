namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class ServicesHealthCommandTests
{
    private const string Instances = """
        [{"Node": {"Node": "a", "Address": "10.1.0.1", "Datacenter": "ams"}, "Service": {"ID": "web", "Port": 80},
          "Checks": [{"Name": "alive", "Status": "passing", "Output": "ok"}]},
         {"Node": {"Node": "b", "Address": "10.2.0.1", "Datacenter": "fra"}, "Service": {"ID": "web-2", "Address": "fd00::1", "Port": 80},
          "Checks": [{"Name": "disk", "Status": "warning", "Output": "91%\n  full\n"}, {"Name": "alive", "Status": "passing"},
                     {"CheckID": "_node_maintenance", "Status": "critical", "Notes": "kernel update"}]}]
        """;

    [Fact]
    public async Task Instances_are_listed_with_their_failing_checks_and_the_agents_warning()
    {
        using var agent = new StubAgent { Otherwise = (200, Instances) };
        agent.Headers["X-Consul-Warning"] = "datacenter group \"eu\" lacks lon";

        CliRun run = await agent.Run("services", "health", "-datacenter=eu", "-tag=v2", "web");

        const string Table = """
            Datacenter  Node  ID     Address       Status    Failing checks
            ams         a     web    10.1.0.1:80   passing
            fra         b     web-2  [fd00::1]:80  critical  _node_maintenance: kernel update
                                                   warning   disk: 91% full

            """;
        Assert.Equal(new CliRun(0, Table, "Warning: datacenter group \"eu\" lacks lon\n"), run);
        Assert.Matches(@"^GET /v1/health/service/web\?(?=.*dc=eu)(?=.*tag=v2)", Assert.Single(agent.Requests));
    }

    [Fact]
    public async Task Long_output_is_shortened_and_cannot_control_the_terminal()
    {
        string instances = $$"""[{"Checks": [{"Name": "http", "Status": "critical", "Output": "\u001b[2J{{new string('x', 4000)}}"}]}]""";
        using var agent = new StubAgent { Otherwise = (200, instances) };
        string output = (await agent.Run("services", "health", "web")).Out;
        Assert.DoesNotContain('\u001b', output);
        Assert.EndsWith("x...\n", output, StringComparison.Ordinal);
        Assert.InRange(output.Length, 0, 300);
    }

    [Theory]
    [InlineData("services health web", 0, "No instances match the given query.\n")]
    [InlineData("services health", 1, "Missing SERVICE argument\n")]
    [InlineData("services health web db", 1, "Too many arguments (expected 1, got 2)\n")]
    public async Task Other_outcomes_are_explained(string command, int exit, string error)
    {
        using var agent = new StubAgent { Otherwise = (200, "[]") };
        Assert.Equal(new CliRun(exit, "", error), await agent.Run(command.Split(' ')));
    }
}
