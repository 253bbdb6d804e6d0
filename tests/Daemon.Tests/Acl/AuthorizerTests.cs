using System.Text;
using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Tests.Acl;

[Collection(nameof(Allocations))]
public sealed class AuthorizerTests
{
    private const string Nested =
        "key_prefix \"a\" { policy = \"write\" } key \"abc\" { policy = \"read\" } key_prefix \"ab\" { policy = \"deny\" } key \"a\" { policy = \"deny\" }";

    [Theory]
    [InlineData("a", "deny")]
    [InlineData("aa", "write")]
    [InlineData("ab", "deny")]
    [InlineData("abc", "read")]
    [InlineData("abcd", "deny")]
    [InlineData("b", "deny")]
    public void Exact_rule_then_longest_prefix(string key, string level)
    {
        Assert.Equal(level, TestAuthorizers.LevelOfKey(TestAuthorizers.Create(Nested), key));
        string open = level == "deny" && key == "b" ? "write" : level;
        Assert.Equal(open, TestAuthorizers.LevelOfKey(Authorizer.Create([TestAuthorizers.Parse(Nested)], Authorizer.AllowAll), key));
    }

    [Fact]
    public void Empty_prefix_covers_the_empty_name_and_case_matters()
    {
        Authorizer all = TestAuthorizers.Create("service_prefix \"\" { policy = \"read\" }");
        Assert.True(all.MayRead(AccessResource.Service));
        Assert.False(TestAuthorizers.Create("service \"Web\" { policy = \"read\" }").MayRead(AccessResource.Service, "web"));
    }

    [Theory]
    [InlineData("key_prefix \"a/\" { policy = \"write\" }", "a/", true)]
    [InlineData("key_prefix \"a/\" { policy = \"write\" }", "a/b", true)]
    [InlineData("key_prefix \"a/\" { policy = \"write\" }", "a", false)]
    [InlineData("key_prefix \"a/\" { policy = \"list\" }", "a/", false)]
    [InlineData("key_prefix \"\" { policy = \"write\" } key \"a/b\" { policy = \"read\" }", "a/", false)]
    [InlineData("key_prefix \"\" { policy = \"write\" } key_prefix \"a/b\" { policy = \"deny\" }", "a/", false)]
    [InlineData("key_prefix \"\" { policy = \"write\" } key \"a/b\" { policy = \"read\" }", "b", true)]
    [InlineData("key_prefix \"\" { policy = \"write\" } key \"a\" { policy = \"deny\" }", "a", false)]
    [InlineData("key_prefix \"\" { policy = \"deny\" } key_prefix \"a\" { policy = \"write\" }", "a", true)]
    [InlineData("key \"a\" { policy = \"write\" }", "a", false)]
    public void Writing_below_a_prefix(string rules, string prefix, bool allowed) =>
        Assert.Equal(allowed, TestAuthorizers.Create(rules).MayWriteKeys(Encoding.UTF8.GetBytes(prefix)));

    [Fact]
    public void Writing_below_a_prefix_falls_back_to_the_default_unless_denied()
    {
        Authorizer open = Authorizer.Create([TestAuthorizers.Parse("key \"a/b\" { policy = \"read\" }")], Authorizer.AllowAll);
        Assert.True(open.MayWriteKeys("b"u8));
        Assert.False(open.MayWriteKeys("a/"u8));
    }

    [Theory]
    [InlineData("service \"a\" { policy = \"read\" }", "deny", true, false)]
    [InlineData("service \"a\" { policy = \"deny\" }", "deny", false, false)]
    [InlineData("service \"a\" { policy = \"deny\" }", "allow", true, false)]
    [InlineData("service \"a\" { policy = \"read\" intentions = \"write\" }", "allow", true, true)]
    [InlineData("service \"a\" { policy = \"read\" intentions = \"write\" }", "deny", true, false)]
    [InlineData("service_prefix \"\" { policy = \"deny\" intentions = \"write\" }", "deny", true, true)]
    [InlineData("service_prefix \"\" { policy = \"deny\" intentions = \"deny\" }", "allow", false, false)]
    [InlineData("service_prefix \"\" { policy = \"read\" intentions = \"write\" } service \"a\" { policy = \"write\" }", "deny", true, false)]
    public void Intentions_of_all_services(string rules, string fallback, bool read, bool write)
    {
        Authorizer authorizer = Authorizer.Create([TestAuthorizers.Parse(rules)], Authorizer.FromDefaultPolicy(fallback));
        Assert.Equal(read, authorizer.MayRead(AccessResource.Intention, "*"));
        Assert.Equal(write, authorizer.MayWrite(AccessResource.Intention, "*"));
        Assert.Equal(fallback == "allow", authorizer.AllowsByDefault);
    }

    [Theory]
    [InlineData("policy = \"read\"", "read")]
    [InlineData("policy = \"write\"", "read")]
    [InlineData("policy = \"deny\"", "deny")]
    [InlineData("policy = \"Write\"", "deny")]
    [InlineData("policy = \"read\" intentions = \"write\"", "write")]
    [InlineData("policy = \"write\" intentions = \"deny\"", "deny")]
    public void Intentions_of_a_service(string body, string level)
    {
        Authorizer authorizer = TestAuthorizers.Create($"service \"a\" {{ {body} }}");
        Assert.Equal(level != "deny", authorizer.MayRead(AccessResource.Intention, "a"));
        Assert.Equal(level == "write", authorizer.MayWrite(AccessResource.Intention, "a"));
    }

    [Theory]
    [InlineData("node_prefix \"\" { policy = \"read\" }", "deny", true)]
    [InlineData("node_prefix \"\" { policy = \"read\" } node \"a\" { policy = \"deny\" }", "deny", false)]
    [InlineData("node \"a\" { policy = \"read\" }", "deny", false)]
    [InlineData("node \"a\" { policy = \"read\" }", "allow", true)]
    [InlineData("node_prefix \"\" { policy = \"deny\" } node \"a\" { policy = \"read\" }", "allow", false)]
    public void Reading_all_nodes(string rules, string fallback, bool allowed) => Assert.Equal(
        allowed, Authorizer.Create([TestAuthorizers.Parse(rules)], Authorizer.FromDefaultPolicy(fallback)).MayReadAll(AccessResource.Node));

    [Fact]
    public void Default_policies()
    {
        foreach (AccessResource resource in Enum.GetValues<AccessResource>())
        {
            bool guarded = resource is AccessResource.Acl or AccessResource.Snapshot;
            Assert.Equal(!guarded, Authorizer.AllowAll.MayRead(resource, "x"));
            Assert.Equal(!guarded, Authorizer.AllowAll.MayWrite(resource, "x"));
            Assert.False(Authorizer.DenyAll.MayRead(resource, "x"));
            Assert.True(Authorizer.ManageAll.MayWrite(resource, "x"));
        }

        Assert.False(TestAuthorizers.Create("acl = \"read\"").MayRead(AccessResource.Snapshot));
        Assert.True(TestAuthorizers.Create("acl = \"write\"").MayRead(AccessResource.Snapshot));
    }

    [Fact]
    public void Merging_does_not_mutate_the_policies()
    {
        AccessRules reads = TestAuthorizers.Parse("service \"web\" { policy = \"read\" }");
        AccessRules writes = TestAuthorizers.Parse("service \"web\" { policy = \"write\" intentions = \"write\" }");
        foreach (AccessRules[] both in new[] { [reads, writes], new[] { writes, reads } })
        {
            Authorizer merged = Authorizer.Create(both, Authorizer.DenyAll);
            Assert.True(merged.MayWrite(AccessResource.Service, "web") && merged.MayWrite(AccessResource.Intention, "web"));
            Authorizer alone = Authorizer.Create([reads], Authorizer.DenyAll);
            Assert.False(alone.MayWrite(AccessResource.Service, "web") || alone.MayWrite(AccessResource.Intention, "web"));
        }
    }

    /// <summary>For random rule sets, the merged authorizer makes the same decisions as a linear search.</summary>
    [Fact]
    public void Merged_rules_decide_like_a_naive_search()
    {
        string[] names = ["", "a", "ab", "abc", "abd", "b", "ba", "\u00e9", "a/", "a/b"];
        var random = new Random(7);
        for (int run = 0; run < 3_000; run++)
        {
            AccessRule[] rules = [.. Enumerable.Range(0, random.Next(1, 9)).Select(_ => new AccessRule(
                random.Next(2) == 0 ? AccessResource.Key : AccessResource.Node, random.Next(2) == 0, names[random.Next(names.Length)],
                (AccessLevel)random.Next(1, 5)))];
            Authorizer fallback = random.Next(2) == 0 ? Authorizer.AllowAll : Authorizer.DenyAll;
            int cut = random.Next(rules.Length + 1);
            Authorizer merged = Authorizer.Create([new() { Named = rules[..cut] }, new() { Named = rules[cut..] }], fallback);
            foreach (string name in names)
            {
                foreach (AccessResource resource in new[] { AccessResource.Key, AccessResource.Node })
                {
                    AccessLevel level = Naive(rules.Where(rule => rule.Resource == resource), name);
                    Assert.Equal(level == AccessLevel.None ? fallback.AllowsByDefault : level.Grants(AccessLevel.Read), merged.MayRead(resource, name));
                    Assert.Equal(level == AccessLevel.None ? fallback.AllowsByDefault : level.Grants(AccessLevel.Write), merged.MayWrite(resource, name));
                }

                Assert.Equal(
                    NaiveWriteBelow([.. rules.Where(static rule => rule.Resource == AccessResource.Key)], name, fallback.AllowsByDefault),
                    merged.MayWriteKeys(Encoding.UTF8.GetBytes(name)));
            }
        }
    }

    [Fact]
    public void Permission_checks_allocate_nothing()
    {
        Authorizer authorizer = TestAuthorizers.Create(Nested + " node_prefix \"n\" { policy = \"read\" }");
        Allocations.AssertNone(() =>
        {
            authorizer.MayReadKey("abcd"u8);
            authorizer.MayRead(AccessResource.Node, "n1");
            authorizer.MayWrite(AccessResource.Key, "abc");
        });
    }

    private static AccessLevel Naive(IEnumerable<AccessRule> rules, string name)
    {
        AccessRule[] exact = [.. rules.Where(rule => !rule.IsPrefix && rule.Name == name)];
        if (exact.Length > 0) return exact.Max(static rule => rule.Level);
        AccessRule[] prefixes = [.. rules.Where(rule => rule.IsPrefix && name.StartsWith(rule.Name, StringComparison.Ordinal))];
        if (prefixes.Length == 0) return AccessLevel.None;
        int longest = prefixes.Max(static rule => rule.Name.Length);
        return prefixes.Where(rule => rule.Name.Length == longest).Max(static rule => rule.Level);
    }

    private static bool NaiveWriteBelow(AccessRule[] rules, string prefix, bool fallback)
    {
        AccessLevel above = Naive(rules.Where(static rule => rule.IsPrefix), prefix);
        if (above is not (AccessLevel.None or AccessLevel.Write)) return false;
        bool rejected = rules.Where(rule => rule.Name.StartsWith(prefix, StringComparison.Ordinal)).GroupBy(static rule => (rule.IsPrefix, rule.Name))
            .Any(static group => group.Max(static rule => rule.Level) != AccessLevel.Write);
        return !rejected && (above == AccessLevel.Write || fallback);
    }
}
