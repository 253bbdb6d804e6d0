using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Acl.Rules;

namespace Consul.Fast.Daemon.Tests.Acl;

public sealed class RuleTranslatorTests
{
    /// <summary>The expected translations match a real Consul server's.</summary>
    [Theory]
    [InlineData("key \"a\" { policy = \"read\" }", "key_prefix \"a\" {\n  policy = \"read\"\n}")]
    [InlineData("service \"s\" { policy = \"read\" intentions = \"deny\" }", "service_prefix \"s\" {\n  policy = \"read\"\n\n  intentions = \"deny\"\n}")]
    [InlineData("service \"s\" { policy = \"read\"\nintentions = \"deny\" }", "service_prefix \"s\" {\n  policy     = \"read\"\n  intentions = \"deny\"\n}")]
    [InlineData("keyring = \"read\"\noperator=\"write\"\n", "keyring = \"read\"\n\noperator = \"write\"")]
    [InlineData("{\"key\":{\"a\":{\"policy\":\"read\"},\"b\":{\"policy\":\"write\"}}}", "key_prefix \"a\" {\n  policy = \"read\"\n}\n\nkey_prefix \"b\" {\n  policy = \"write\"\n}")]
    [InlineData("key \"x\" { # c\n  policy = \"read\" # d\n  # e\n}\n// end\n", "key_prefix \"x\" {\n  # c\n  policy = \"read\" # d\n\n  # e\n}\n\n// end")]
    [InlineData("# a\n\n# b\nkey_prefix \"x\" {}", "# a\n\n# b\nkey_prefix \"x\" {}")]
    [InlineData("", "")]
    public void Names_become_prefixes(string old, string translated)
    {
        Assert.True(RuleTranslator.TryTranslate(old, out string found, out string error), error);
        Assert.Equal(translated, found);
    }

    [Theory]
    [InlineData("key \"a\" {", "Failed to parse rules: At 1:11: object expected closing RBRACE got: EOF")]
    [InlineData("x", "Failed to parse rules: At 1:3: key 'x' expected start of object ('{') or assignment ('=')")]
    public void Invalid_rules_return_the_parse_error(string old, string problem)
    {
        Assert.False(RuleTranslator.TryTranslate(old, out _, out string error));
        Assert.Equal(problem, error);
    }

    /// <summary>The translated rules grant the same access as the input does in the legacy syntax.</summary>
    [Fact]
    public void Translated_rules_mean_the_same()
    {
        var random = new Random(7);
        for (int round = 0; round < 500; round++)
        {
            string old = string.Join(random.Next(2) == 0 ? " " : "\n", Enumerable.Range(0, random.Next(1, 5)).Select(_ =>
                $"{Any("key", "service", "node", "event")} \"{Any("", "a", "a\\\"{", "#b")}\" {{{Any(" ", "\n", " # }\n")}policy = \"{Any("read", "write", "deny")}\" }}"));
            Assert.True(RuleTranslator.TryTranslate(old, out string translated, out string error), error + "\n" + old);
            Assert.True(AccessRules.TryParse(old, AccessRules.OldSyntax, out AccessRules before, out _));
            Assert.True(AccessRules.TryParse(translated, out AccessRules after, out error), error + "\n" + translated);
            Assert.Equal(before.Named, after.Named);
        }

        string Any(params string[] of) => of[random.Next(of.Length)];
    }
}
