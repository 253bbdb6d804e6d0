using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>The <c>mesh</c> and <c>peering</c> rules.</summary>
public sealed class MeshRuleTests
{
    [Theory]
    [InlineData("", "", "deny")]
    [InlineData("read", "", "read")]
    [InlineData("write", "", "write")]
    [InlineData("", "write", "write")]
    [InlineData("deny", "read", "read")]
    [InlineData("write", "deny", "deny")]
    [InlineData("write", "read", "read")]
    [InlineData("write", "bogus", "write")]
    public void The_rule_overrides_the_operator_rule(string operatorLevel, string level, string expected)
    {
        foreach ((string word, AccessResource resource) in new[] { ("mesh", AccessResource.Mesh), ("peering", AccessResource.Peering) })
        {
            AccessRules[] rules =
                [TestAuthorizers.Parse($"operator = \"{operatorLevel}\""), TestAuthorizers.Parse($"{word} = \"{level}\"")];
            Authorizer authorizer = Authorizer.Create(rules, Authorizer.DenyAll);
            Assert.Equal(expected, GetLevel(authorizer, resource));
            Assert.Equal(operatorLevel == "write", authorizer.MayWrite(AccessResource.Operator));
        }
    }

    [Theory]
    [InlineData("mesh = \"list\"", "Invalid mesh policy: \"list\"")]
    [InlineData("peering = \"bogus\"", "Invalid peering policy: \"bogus\"")]
    [InlineData("mesh { a = 1 }", "Invalid mesh policy: \"\"")]
    public void An_invalid_level_is_rejected_unless_it_is_stored(string text, string error)
    {
        Assert.Equal(error, RulesReview.Run(text, AccessRules.CurrentSyntax, isStored: false).Error);
        var stored = RulesReview.Run(text, AccessRules.CurrentSyntax, isStored: true);
        Assert.Null(stored.Error);
        Assert.Single(stored.Warnings);
    }

    [Fact]
    public void Legacy_rules_can_only_deny()
    {
        Assert.False(TestAuthorizers.Create("mesh = \"write\"", AccessRules.OldSyntax).MayRead(AccessResource.Mesh));
        Assert.False(TestAuthorizers.Create("operator = \"write\" mesh = \"deny\"", AccessRules.OldSyntax).MayRead(AccessResource.Mesh));
    }

    [Theory]
    [InlineData(AclPolicy.GlobalManagementRules)]
    [InlineData("""mesh = "write" peering = "write" operator = "read" """)]
    [InlineData("""service "mesh" { policy = "read" } key = { peering = { policy = "deny" } }""")]
    [InlineData("""{"service": {"mesh": {"policy": "deny"}}}""")]
    [InlineData("""key "a\\b" { policy = "deny" } # mesh = "deny" """)]
    [InlineData("""mesh = "bogus" """)]
    public void Rules_that_do_not_restrict_need_no_state_level(string text) => Assert.Null(new AclPolicy { Rules = text }.RequiredFeature);

    [Fact]
    public void The_state_level_covers_every_restriction_that_the_parser_finds()
    {
        string[] keys = ["mesh", "MESH", "\"mesh\"", "\"\\u006desh\"", "peering", "\"Peering\"", "x", "\"#\"", "\"\\\"\""];
        string[] values =
        [
            "\"read\"", "\"DENY\"", "\"write\"", "\"d\\u0065ny\"", "\"${\"}\"", "\"/*\"", "\"a\\\\\"", "<<E\n\"\nE\n", "1", "1e+5", "true", "[]", "{}",
        ];
        string[] gaps = ["", "", " ", "\n", "\r", "/* \" */", "/*/ */", "# \"\n", "// \r\"\n"];
        var random = new Random(36);
        int restricting = 0;
        for (int i = 0; i < 20_000; i++)
        {
            bool isJson = i % 4 == 0;
            string Pick(string[] from) => from[random.Next(from.Length)] + (isJson ? "" : gaps[random.Next(gaps.Length)]);
            IEnumerable<string> items = Enumerable.Range(0, random.Next(1, 4)).Select(_ => Pick(keys) + Pick([isJson ? ":" : "="]) + Pick(values));
            string text = isJson ? "{" + string.Join(',', items) + "}" : string.Concat(items);
            if (!AccessRules.TryParse(text, out AccessRules rules, out _)) continue;
            if (rules is { Mesh: AccessLevel.None or AccessLevel.Write, Peering: AccessLevel.None or AccessLevel.Write }) continue;
            restricting++;
            Assert.True(new AclPolicy { Rules = text }.RequiredFeature is { Level: 1 }, text);
        }

        Assert.InRange(restricting, 1000, 20_000);
    }

    private static string GetLevel(Authorizer authorizer, AccessResource resource) =>
        authorizer.MayWrite(resource) ? "write" : authorizer.MayRead(resource) ? "read" : "deny";
}
