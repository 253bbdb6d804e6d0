using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>The ACL rule language: what is rejected and with which error, and what is accepted but has no effect.</summary>
public sealed class RulesTests
{
    private const string ParseErrorPrefix = "Failed to parse ACL rules: ";

    [Theory]
    [InlineData("acl = \"bad\"", "Invalid acl policy: \"bad\"")]
    [InlineData("agent \"a\" { policy = \"x\" }", "Invalid agent policy: &acl.AgentRule{Node:\"a\", Policy:\"x\"}")]
    [InlineData("agent_prefix \"a\" { policy = \"list\" }", "Invalid agent_prefix policy: &acl.AgentRule{Node:\"a\", Policy:\"list\"}")]
    [InlineData(
        "key \"a\" { policy = \"bad\" }", "Invalid key policy: &acl.KeyRule{Prefix:\"a\", Policy:\"bad\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData(
        "key_prefix \"a\\\"\" { }", "Invalid key_prefix policy: &acl.KeyRule{Prefix:\"a\\\"\", Policy:\"\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData(
        "node \"a\" { policy = \"list\" }", "Invalid node policy: &acl.NodeRule{Name:\"a\", Policy:\"list\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData(
        "service \"a\" { intentions = \"read\" }",
        "Invalid service policy: &acl.ServiceRule{Name:\"a\", Policy:\"\", Intentions:\"read\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData(
        "service_prefix \"a\" { policy = \"read\" intentions = \"list\" }",
        "Invalid service_prefix intentions policy: "
        + "&acl.ServiceRule{Name:\"a\", Policy:\"read\", Intentions:\"list\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData("session \"a\" { policy = \"x\" }", "Invalid session policy: &acl.SessionRule{Node:\"a\", Policy:\"x\"}")]
    [InlineData("event \"a\" { policy = \"x\" }", "Invalid event policy: &acl.EventRule{Event:\"a\", Policy:\"x\"}")]
    [InlineData("query \"a\" { policy = \"x\" }", "Invalid query policy: &acl.PreparedQueryRule{Prefix:\"a\", Policy:\"x\"}")]
    [InlineData("keyring = \"x\"", "Invalid keyring policy: \"x\"")]
    [InlineData("operator = \"x\"", "Invalid operator policy: \"x\"")]
    [InlineData("operator = 5", "Invalid operator policy: \"5\"")]
    [InlineData("{\"operator\":5}", "Invalid operator policy: \"5\"")]
    [InlineData("{\"key\":{\"a\":\"read\"}}", "Invalid key policy: &acl.KeyRule{Prefix:\"a\", Policy:\"\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData("key \"a\" ", ParseErrorPrefix + "At 1:9: key 'key \"a\"' expected start of object ('{') or assignment ('=')")]
    [InlineData("foo", ParseErrorPrefix + "At 1:5: key 'foo' expected start of object ('{') or assignment ('=')")]
    [InlineData("key \"a\" { policy = \"read\"", ParseErrorPrefix + "At 1:27: object expected closing RBRACE got: EOF")]
    [InlineData("}", ParseErrorPrefix + "At 1:1: expected: IDENT | STRING | ASSIGN | LBRACE got: RBRACE")]
    [InlineData("key 'a' { policy = \"read\" }", ParseErrorPrefix + "At 1:5: illegal char")]
    [InlineData("key = \"read\"", ParseErrorPrefix + "At 1:7: unknown slice type: *ast.LiteralType")]
    [InlineData("{\"key\":\"read\"}", ParseErrorPrefix + "At -: unknown slice type: *ast.LiteralType")]
    [InlineData("acl { policy = \"read\" }", ParseErrorPrefix + "At 1:7: root.acl: unknown type for string *ast.ObjectList")]
    [InlineData("revision = 5", ParseErrorPrefix + "At 1:12: root.revision: unknown kind to decode into: uint64")]
    [InlineData("{\"key\":", ParseErrorPrefix + "unexpected EOF")]
    public void Invalid_rules_return_the_exact_error(string text, string error)
    {
        Assert.False(AccessRules.TryParse(text, out AccessRules rules, out string found));
        Assert.Equal(error, found);
        Assert.Same(AccessRules.None, rules);
    }

    [Fact]
    public void First_error_in_resource_order_is_reported()
    {
        Assert.False(AccessRules.TryParse("operator = \"x\" service \"s\" { } key \"k\" { } agent \"a\" { }", out _, out string error));
        Assert.StartsWith("Invalid agent policy", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" \n")]
    [InlineData("sentinel { code = \"x\" enforcementlevel = 3 }")]
    [InlineData("namespace \"x\" { key \"a\" { policy = \"nonsense\" } }")]
    [InlineData("partition \"p\" { }")]
    [InlineData("mesh = \"bogus\" peering { a = 1 }")]
    [InlineData("policy = \"read\"")]
    [InlineData("id = \"x\"")]
    [InlineData("key { policy = \"read\" }")]
    [InlineData("acl = \"WRITE\" operator = \"Read\" keyring = \"READ\"")]
    [InlineData("acl = \"\"")]
    public void Accepted_without_effect(string text)
    {
        Authorizer authorizer = TestAuthorizers.Create(text);
        Assert.Same(Authorizer.DenyAll, authorizer);
    }

    [Theory]
    [InlineData("key \"a\" { policy = \"read\" }")]
    [InlineData("KEY \"a\" { Policy = \"READ\" }")]
    [InlineData("key = { a = { policy = \"read\" } }")]
    [InlineData("{\"key\":{\"a\":{\"policy\":\"read\"}}}")]
    [InlineData("{\"key\":{\"a\":[{\"policy\":\"read\"}]}}")]
    [InlineData("{\"key\":[{\"a\":{\"policy\":\"read\"}},{\"b\":{\"policy\":\"deny\"}}]}")]
    [InlineData("{\"key\":{\"a\":{\"policy\":\"read\"}}} and more")]
    [InlineData(" { \"key\" : { \"a\" : { \"policy\" : \"read\" , } } }")]
    public void Equivalent_syntaxes_give_the_same_rule(string text)
    {
        Authorizer authorizer = TestAuthorizers.Create(text);
        Assert.True(authorizer.MayRead(AccessResource.Key, "a"));
        Assert.False(authorizer.MayWrite(AccessResource.Key, "a"));
        Assert.False(authorizer.MayRead(AccessResource.Key, "b"));
    }

    [Fact]
    public void Strongest_block_for_a_name_wins_and_no_repetition_hides_a_deny()
    {
        string[] levels = ["read", "list", "write", "deny"];
        for (int strong = 0; strong < levels.Length; strong++)
        {
            for (int weak = 0; weak <= strong; weak++)
            {
                string Rule(int level) => $"key \"a\" {{ policy = \"{levels[level]}\" }} ";
                foreach (string text in new[] { Rule(strong) + Rule(weak), Rule(weak) + Rule(strong) })
                    Assert.Equal(levels[strong], TestAuthorizers.LevelOfKey(TestAuthorizers.Create(text), "a"));
            }
        }

        Assert.False(TestAuthorizers.Create("operator = \"deny\" operator = \"read\"").MayRead(AccessResource.Operator));
        Assert.False(TestAuthorizers.Create("operator = \"read\" operator = \"deny\"").MayRead(AccessResource.Operator));
        Assert.False(TestAuthorizers.Create("{\"key\":{\"a\":{\"policy\":\"deny\"}},\"key\":{\"a\":{\"policy\":\"write\"}}}").MayRead(AccessResource.Key, "a"));
    }

    [Fact]
    public void Legacy_rules_are_prefixes_and_have_no_acl_resource()
    {
        const string Text = "acl = \"write\" key \"a\" { policy = \"read\" } key_prefix \"b\" { policy = \"read\" } operator = \"read\"";
        Authorizer old = TestAuthorizers.Create(Text, AccessRules.OldSyntax);
        Assert.True(old.MayRead(AccessResource.Key, "abc"));
        Assert.False(old.MayRead(AccessResource.Key, "b"));
        Assert.False(old.MayRead(AccessResource.Acl));
        Assert.True(old.MayRead(AccessResource.Operator));
        Assert.False(AccessRules.TryParse("key \"a\" { policy = \"x\" }", AccessRules.OldSyntax, out _, out string error));
        Assert.Equal("Invalid key policy: &acl.KeyRule{Prefix:\"a\", Policy:\"x\", EnterpriseRule:acl.EnterpriseRule{}}", error);
    }

    [Fact]
    public void Built_in_rules_allow_everything()
    {
        Authorizer authorizer = TestAuthorizers.Create(Storage.Records.AclPolicy.GlobalManagementRules);
        foreach (AccessResource resource in Enum.GetValues<AccessResource>())
            Assert.True(authorizer.MayRead(resource, "x") && authorizer.MayWrite(resource, "x") && authorizer.MayWrite(resource, "*"), $"{resource}");
        Assert.True(authorizer.ReadsCatalog);
    }

    /// <summary>Random concatenations of the language's tokens produce either rules or an error, never an exception.</summary>
    [Fact]
    public void Any_text_is_parsed_or_rejected()
    {
        string[] parts =
        [
            "key", "key_prefix", "service", "acl", "operator", "revision", "{", "}", "[", "]", "=", ",", ":", "\"", "\"a\"", "\"policy\"", "policy",
            "intentions", "\"read\"", "\"write\"", "5", "true", "null", "<<EOF\n", "EOF\n", "#", "//", "/*", "\\", "\n", " ", "\u00e9", "\ud800", "\0", "-", "${",
        ];
        var random = new Random(20);
        for (int run = 0; run < 20_000; run++)
        {
            string text = (run % 2 == 0 ? "{" : "") + string.Concat(Enumerable.Range(0, random.Next(24)).Select(_ => parts[random.Next(parts.Length)]));
            bool valid = AccessRules.TryParse(text, run % 3 == 0 ? AccessRules.OldSyntax : AccessRules.CurrentSyntax, out AccessRules rules, out string error);
            Assert.Equal(valid, error.Length == 0);
            if (valid) Authorizer.Create([rules], Authorizer.DenyAll);
        }

        string deep = string.Concat(Enumerable.Repeat("a{", 100_000));
        Assert.False(AccessRules.TryParse(deep, out _, out _));
        Assert.False(AccessRules.TryParse("{\"a\":" + new string('[', 100_000), out _, out _));
    }
}
