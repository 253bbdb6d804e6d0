namespace Consul.Fast.Daemon.Tests.Config;

public sealed class DatacenterGroupConfigTests
{
    [Fact]
    public void Names_are_lowercased_and_a_later_source_replaces_a_group() => Assert.Equal(
        ["all: *", "eu: ams fra"],
        ConfigSetup.Server("""datacenter_groups { EU = ["lon"] all = ["*"] }""", """datacenter_groups { EU = ["AMS", "fra", "ams"] }""")
            .Config.DatacenterGroups.Select(static group => $"{group.Name}: {string.Join(' ', group.Members)}").Order());

    [Theory]
    [InlineData("eu = []", "datacenter_groups[\"eu\"] must list a datacenter")]
    [InlineData("eu = [\"\"]", "a name cannot be empty")]
    [InlineData("\"eu.west\" = [\"ams\"]", "a name in datacenter_groups can only contain")]
    [InlineData("\"*\" = [\"ams\"]", "a name in datacenter_groups can only contain")]
    [InlineData("eu = [\"eu-*\"]", "a member of datacenter_groups[\"eu\"] can only contain")]
    [InlineData("eu = [\"ams\"] EU = [\"fra\"]", "is defined twice")]
    [InlineData("eu = [\"ams\"] world = [\"eu\"]", "\"eu\" is a group, but members must be datacenters")]
    public void Invalid_group_is_rejected(string groups, string error) =>
        Assert.Contains(error, ConfigSetup.AssertRejected($"datacenter_groups {{ {groups} }}"), StringComparison.Ordinal);
}
