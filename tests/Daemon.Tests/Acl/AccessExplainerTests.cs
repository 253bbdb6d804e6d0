using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Tests.Acl;

public sealed class AccessExplainerTests
{
    [Theory]
    [InlineData("app/x", "write", true, "key \"app/x\" { policy = \"write\" } in a", null)]
    [InlineData("app/y", "read", true, "key_prefix \"app/\" { policy = \"read\" } in a", null)]
    [InlineData("app/y", "write", false, "key_prefix \"app/\" { policy = \"read\" } in a", "key \"app/y\" { policy = \"write\" }")]
    [InlineData("app/s", "read", false, "key \"app/s\" { policy = \"deny\" } in b", null)]
    [InlineData("other", "read", false, "", "key \"other\" { policy = \"read\" }")]
    public void Names_the_rule_that_decides_and_one_that_would_allow(string key, string wanted, bool isAllowed, string deciding, string? remedy)
    {
        var explainer = new AccessExplainer(
            [
                Source("a", "key_prefix \"app/\" { policy = \"read\" } key \"app/x\" { policy = \"write\" } key \"app/s\" { policy = \"write\" }"),
                Source("b", "key \"app/s\" { policy = \"deny\" } key \"app/x\" { policy = \"read\" }"),
            ],
            Authorizer.DenyAll);
        AccessExplanation explained = explainer.Explain(AccessResource.Key, AccessLevels.Parse(wanted), key);
        Assert.Equal(isAllowed, explained.IsAllowed);
        Assert.Equal(deciding, string.Join(", ", explained.Rules.Select(static rule => $"{rule.Text} in {rule.Origin}")));
        Assert.Equal(remedy, explained.Remedy);
    }

    [Theory]
    [InlineData("operator = \"write\"", true, "operator = \"write\"", null)]
    [InlineData("operator = \"read\"", false, "operator = \"read\"", "operator = \"write\"")]
    [InlineData("operator = \"write\" mesh = \"deny\"", false, "mesh = \"deny\"", null)]
    [InlineData("mesh = \"read\"", false, "mesh = \"read\"", "mesh = \"write\"")]
    public void Mesh_follows_the_operator_rule_unless_it_has_its_own(string rules, bool isAllowed, string deciding, string? remedy)
    {
        AccessExplanation explained = new AccessExplainer([Source("a", rules)], Authorizer.DenyAll).Explain(AccessResource.Mesh, AccessLevel.Write, "");
        Assert.Equal((isAllowed, deciding, remedy), (explained.IsAllowed, Assert.Single(explained.Rules).Text, explained.Remedy));
    }

    /// <summary>For random rules, the suggested rule does grant access, and the default policy decides when no rule matches.</summary>
    [Fact]
    public void Explanations_hold_for_random_rules()
    {
        var random = new Random(20);
        string[] names = ["", "a", "ab", "abc", "b"];
        string[] levels = ["read", "write", "deny"];
        for (int round = 0; round < 2000; round++)
        {
            string[] texts = [.. Enumerable.Range(0, random.Next(4)).Select(_ => string.Join('\n', Enumerable.Range(0, random.Next(4)).Select(_ =>
                $"{Any("key", "service", "node")}{Any("", "_prefix")} \"{Any(names)}\" {{ policy = \"{Any(levels)}\" }}")))];
            (AccessResource resource, AccessLevel wanted, string name) = (
                (AccessResource[])[AccessResource.Key, AccessResource.Service, AccessResource.Node, AccessResource.Intention] is var all
                    ? all[random.Next(all.Length)] : default,
                random.Next(2) == 0 ? AccessLevel.Read : AccessLevel.Write, Any(names));
            Authorizer fallback = random.Next(2) == 0 ? Authorizer.AllowAll : Authorizer.DenyAll;
            RuleSource[] sources = [.. texts.Select(static text => Source("p", text))];
            AccessExplanation explained = new AccessExplainer(sources, fallback).Explain(resource, wanted, name);
            string shown = $"{resource}:{wanted} on '{name}' with\n{string.Join("\n--\n", texts)}";
            if (explained.Rules.Count == 0) Assert.True(explained.IsAllowed == (fallback == Authorizer.AllowAll), shown);
            if (explained.Remedy is { } remedy)
                Assert.True(new AccessExplainer([.. sources, Source("more", remedy)], fallback).Explain(resource, wanted, name).IsAllowed, shown);
        }

        string Any(params string[] of) => of[random.Next(of.Length)];
    }

    private static RuleSource Source(string origin, string rules)
    {
        Assert.True(AccessRules.TryParse(rules, out AccessRules parsed, out string error), error);
        return new RuleSource(origin, parsed);
    }
}
