using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

public sealed class FailedReloadTests
{
    [Fact]
    public async Task Failed_reload_restores_tokens_and_check_settings()
    {
        await using var agent = new AgentHarness(static config => config with { Acl = new AclConfig { Tokens = new AclTokens { Default = "old" } } });
        Assert.Null(agent.Host.Load());
        Assert.Null(agent.Host.Tokens.Set(AgentTokenKind.All.First(static kind => kind.Name == "agent"), "from-api"));
        AgentConfig next = agent.Config with
        {
            Acl = new AclConfig { Tokens = new AclTokens { Default = "new" } },
            Checks = agent.Config.Checks with { DiscardOutput = true },
        };

        Assert.Contains("Check is not valid", agent.Host.Reload(next with { CheckDefinitions = [new CheckType { Name = "invalid" }] }), StringComparison.Ordinal);
        Assert.Equal(("old", "from-api", false), (agent.Host.Tokens.User, agent.Host.Tokens.Agent, agent.Agent.State.DiscardCheckOutput));

        Assert.Null(agent.Host.Reload(next));
        Assert.Equal(("new", true), (agent.Host.Tokens.User, agent.Agent.State.DiscardCheckOutput));
    }
}
