namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>The findings about agents' tokens.</summary>
public sealed class DoctorSyncTests
{
    [Theory]
    [InlineData("true", "It needs a valid intro token")]
    [InlineData("false", "acl set-agent-token")]
    public async Task Remedy_for_a_lost_agent_token_depends_on_auto_config(string usesAutoConfig, string remedy)
    {
        string self = DoctorStubs.Self(
            $$""" "AutoConfig":{"Enabled":{{usesAutoConfig}}} """, """ "catalog_refuses":{"everything":"ACL not found"} """);
        using StubAgent agent = DoctorStubs.CreateAgent(DoctorStubs.Voter("s1")).Respond("GET /v1/agent/self", self);
        Assert.Contains(remedy, (await agent.Run("doctor", "-only=services")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(200, false, "auto_config has left 2 valid tokens for hosts that are not in the catalog: c2.")]
    [InlineData(200, true, "OK")]
    [InlineData(403, false, "OK")]
    public async Task Tokens_of_departed_auto_config_hosts_are_counted(int status, bool isFiltered, string expected)
    {
        string tokens = string.Join(',', "C1 c2 c2".Split(' ').Select(static node =>
            $$"""{"Description":"Auto Config Token for Node \"{{node}}\"","NodeIdentities":[{"NodeName":"{{node}}"}]}"""));
        using StubAgent agent = DoctorStubs.CreateAgent(DoctorStubs.Voter("s1"))
            .Respond("GET /v1/acl/tokens", $$"""[{{tokens}},{"Description":"by hand","NodeIdentities":[{"NodeName":"c3"}]}]""", status)
            .Respond("GET /v1/catalog/nodes", """[{"Node":"c1"}]""");
        if (isFiltered) agent.Headers["X-Consul-Results-Filtered-By-ACLs"] = "true";

        CliRun run = await agent.Run("doctor", "-only=acls");

        Assert.Equal(0, run.Exit);
        Assert.Contains(expected, run.Out.Split('\n')[0], StringComparison.Ordinal);
    }
}
