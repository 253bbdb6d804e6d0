namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>The remedies for an agent that cannot sync to the catalog.</summary>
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
}
