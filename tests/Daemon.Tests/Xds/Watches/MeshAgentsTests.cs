using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Xds.Watches;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

public sealed class MeshAgentsTests
{
    [Theory]
    [InlineData("", true)]
    [InlineData("""acl { default_policy = "deny" }""", false)]
    [InlineData("""acl { default_policy = "deny" } default_intention_policy = "allow" """, true)]
    public void Default_policy_applies_to_intentions_without_ACLs(string settings, bool allows) =>
        Assert.Equal(allows, MeshAgents.From(ConfigSetup.Server(settings).Config).IntentionsAllowByDefault);

    [Theory]
    [InlineData("", false)]
    [InlineData("xds { dynamic_updates = true }", true)]
    public void Dynamic_updates_are_off_unless_they_are_set(string settings, bool isOn) =>
        Assert.Equal(isOn, MeshAgents.From(ConfigSetup.Server(settings).Config).UsesDynamicUpdates);
}
