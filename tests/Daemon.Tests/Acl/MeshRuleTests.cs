using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>The <c>mesh</c> and <c>peering</c> rules.</summary>
public sealed class MeshRuleTests
{
    [Theory]
    [InlineData("", "", "deny", "deny")]
    [InlineData("read", "", "read", "read")]
    [InlineData("write", "", "write", "write")]
    [InlineData("", "write", "write", "write")]
    [InlineData("deny", "read", "read", "read")]
    [InlineData("write", "deny", "deny", "deny")]
    [InlineData("write", "read", "write", "read")]
    [InlineData("write", "bogus", "write", "write")]
    public void The_rule_overrides_the_operator_rule(string operatorLevel, string level, string expected, string expectedIfReadRestricts)
    {
        foreach ((string word, AccessResource resource) in new[] { ("mesh", AccessResource.Mesh), ("peering", AccessResource.Peering) })
        {
            AccessRules[] rules = [Rights.Parse($"operator = \"{operatorLevel}\""), Rights.Parse($"{word} = \"{level}\"")];
            Assert.Equal(expected, LevelOf(Authorizer.Create(rules, Authorizer.DenyAll), resource));
            Authorizer strict = Authorizer.Create(rules, Authorizer.DenyAll, readRestricts: true);
            Assert.Equal(expectedIfReadRestricts, LevelOf(strict, resource));
            Assert.Equal(operatorLevel == "write", strict.MayWrite(AccessResource.Operator));
        }
    }

    [Theory]
    [InlineData("mesh = \"list\"", "Invalid mesh policy: \"list\"")]
    [InlineData("peering = \"bogus\"", "Invalid peering policy: \"bogus\"")]
    [InlineData("mesh { a = 1 }", "Invalid mesh policy: \"\"")]
    public void An_invalid_level_is_rejected_unless_it_is_stored(string text, string error)
    {
        Assert.Equal(error, RulesReview.Of(text, AccessRules.CurrentSyntax, isStored: false).Error);
        var stored = RulesReview.Of(text, AccessRules.CurrentSyntax, isStored: true);
        Assert.Null(stored.Error);
        Assert.Single(stored.Warnings);
    }

    [Fact]
    public void Legacy_rules_can_only_deny()
    {
        Assert.False(Rights.Of("mesh = \"write\"", AccessRules.OldSyntax).MayRead(AccessResource.Mesh));
        Assert.False(Rights.Of("operator = \"write\" mesh = \"deny\"", AccessRules.OldSyntax).MayRead(AccessResource.Mesh));
    }

    private static string LevelOf(Authorizer rights, AccessResource resource) =>
        rights.MayWrite(resource) ? "write" : rights.MayRead(resource) ? "read" : "deny";
}
