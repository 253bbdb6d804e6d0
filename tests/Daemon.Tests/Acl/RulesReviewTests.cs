using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Duplicate keys, unknown keys and <c>mesh</c> in ACL rules: on write, and in policies that are already stored.</summary>
public sealed class RulesReviewTests(AclFixture fixture) : IClassFixture<AclFixture>
{
    private const string DenyThenWrite = "key \"a\" {\n  policy = \"deny\"\n  policy = \"write\"\n}";

    [Theory]
    [InlineData(DenyThenWrite, """At 3:3: duplicate key "policy" in key "a";""")]
    [InlineData("""acl = "deny" ACL = "write" """, """At 1:14: duplicate key "ACL";""")]
    [InlineData("""mesh = "deny" mesh = "write" """, """At 1:15: duplicate key "mesh";""")]
    [InlineData("""{"operator": "read", "operator": "write"}""", """duplicate key "operator";""")]
    [InlineData("""{"key_prefix": [{"a": {"policy": "deny", "Policy": "read"}}]}""", """duplicate key "Policy" in key_prefix "a";""")]
    [InlineData("""{"service": {"s": {"policy": "read", "intentions": "deny", "intentions": "write"}}}""", """duplicate key "intentions" in service "s";""")]
    public void Duplicate_keys_are_rejected_unless_the_text_is_stored(string text, string message)
    {
        Assert.Equal($"Failed to parse ACL rules: {message} remove all but one", Review(text).Error);
        var stored = RulesReview.Run(text, AccessRules.CurrentSyntax, isStored: true);
        Assert.Null(stored.Error);
        Assert.Contains(stored.Warnings, warning => warning.StartsWith(message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(AclPolicy.GlobalManagementRules)]
    [InlineData("""key "a" { policy = "deny" } key "a" { policy = "write" } mesh = "deny" """)]
    [InlineData("""{"key": {"a": {"policy": "deny"}}, "key": {"a": {"policy": "write"}}}  """)]
    public void Valid_rules_and_repeated_blocks_cause_no_warning(string text)
    {
        Assert.Null(Review(text).Error);
        Assert.Empty(Review(text).Warnings);
    }

    [Theory]
    [InlineData("""keyprefix "deny" { policy = "read" }""", """At 1:1: unknown key "keyprefix" is ignored; did you mean "key_prefix"?""")]
    [InlineData("""identity "web" { policy = "deny" }""", """At 1:1: unknown key "identity" is ignored""")]
    [InlineData("""{"identity_prefix": {"": {"policy": "read", "intentions": "deny"}}}""", """unknown key "identity_prefix" is ignored""")]
    [InlineData("""{"namespace": {"n": {}}}""", """unknown key "namespace" is ignored""")]
    [InlineData("""service "s" { policy = "write" intention = "read" }""", """At 1:32: unknown key "intention" in service "s" is ignored; did you mean "intentions"?""")]
    [InlineData("""key { policy = "read" }""", """At 1:7: "policy" is ignored, because its key rule has no name""")]
    [InlineData("""operator = "Write" """, """At 1:1: operator = "Write" is ignored; write the level in lower case""")]
    [InlineData("""mesh = "Write" """, """At 1:1: mesh = "Write" is ignored; write the level in lower case""")]
    [InlineData("""{} {"acl": "deny"}""", "the text after the JSON object is ignored")]
    public void Ignored_parts_cause_a_warning(string text, string warning)
    {
        Assert.Null(Review(text).Error);
        Assert.Equal(warning, Assert.Single(Review(text).Warnings));
    }

    [Theory]
    [InlineData("""keyprefix "a" { policy = "deny" }""", """unknown key "keyprefix" is ignored; did you mean "key_prefix"?""")]
    [InlineData("""operater = "DENY" """, """unknown key "operater" is ignored; did you mean "operator"?""")]
    [InlineData("""service "s" { policy = "write" intention = "deny" }""", """unknown key "intention" in service "s" is ignored""")]
    [InlineData("""key_prefix "" { policy = "read" key "a" { policy = "deny" } }""", """unknown key "key" in key_prefix "" is ignored""")]
    [InlineData("""service "s" { policy = "read" identity = "deny" }""", """unknown key "identity" in service "s" is ignored""")]
    [InlineData("""{"namespace": [{"n": {"key": {"a": [{"policy": "deny"}]}}}]}""", """unknown key "namespace" is ignored""")]
    [InlineData("""key_prefix { policy = "deny" }""", "is ignored, because its key_prefix rule has no name")]
    public void An_ignored_deny_is_rejected_unless_the_text_is_stored(string text, string message)
    {
        Assert.Contains("a \"deny\" would have no effect", Review(text).Error, StringComparison.Ordinal);
        Assert.Contains(message, Review(text).Error, StringComparison.Ordinal);
        var stored = RulesReview.Run(text, AccessRules.CurrentSyntax, isStored: true);
        Assert.Null(stored.Error);
        Assert.Contains(message, Assert.Single(stored.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Old_syntax_may_deny_acl_because_it_never_grants_it()
    {
        Assert.Null(RulesReview.Run("""acl = "deny" """, AccessRules.OldSyntax, isStored: false).Error);
        Assert.False(Authorizer.AllowAll.MayRead(AccessResource.Acl));
    }

    [Fact]
    public void Warnings_are_bounded_in_number_and_length()
    {
        IReadOnlyList<string> warnings = Review(string.Concat(Enumerable.Repeat($"{new string('x', 5000)} = 1\n", 50))).Warnings;
        Assert.Equal(11, warnings.Count);
        Assert.Equal("40 more warnings are not shown", warnings[^1]);
        Assert.All(warnings, static warning => Assert.InRange(warning.Length, 1, 200));
    }

    [Fact]
    public void Stored_rules_keep_their_meaning_unless_it_ignores_a_deny()
    {
        Assert.Equal("deny", TestAuthorizers.LevelOfKey(TestAuthorizers.Create(DenyThenWrite), "a"));
        Assert.Equal("read", TestAuthorizers.LevelOfKey(TestAuthorizers.Create("""key "a" { policy = "write" policy = "read" }"""), "a"));
        Assert.Equal("write", TestAuthorizers.LevelOfKey(TestAuthorizers.Create("""key "a" { policy = "bogus" policy = "write" }"""), "a"));
        Assert.False(
            Authorizer.Create([TestAuthorizers.Parse("""keyring = "DENY" """)], Authorizer.AllowAll).MayRead(AccessResource.Keyring));
        foreach (string mesh in new[] { """mesh = "bogus" """, "mesh { a = 1 }", "mesh = true" })
            Assert.True(TestAuthorizers.Create($"""operator = "write" {mesh}""").MayWrite(AccessResource.Mesh));
    }

    [Theory]
    [InlineData(DenyThenWrite, "duplicate key")]
    [InlineData("""keyprefix "b" { policy = "deny" }""", "unknown key")]
    public async Task A_stored_policy_with_a_mistake_applies_and_can_be_renamed(string mistake, string warning)
    {
        const string Route = "/v1/acl/policy/" + AclFixture.PolicyId;
        var stored = new AclPolicy { Id = AclFixture.PolicyId, Name = "p1", Rules = mistake + """ key "b" { policy = "write" }""" };
        stored = stored with { Hash = AclHash.Compute(stored) };
        Assert.Null(await fixture.Server.AclContext!.ApplyAsync(new AclPolicySetRequest([stored])));
        Assert.Equal(403, (await fixture.QueryAsync("PUT", "/v1/kv/a", "1", AclFixture.Secret)).Status);
        Assert.Equal(200, (await fixture.QueryAsync("PUT", "/v1/kv/b", "1", AclFixture.Secret)).Status);
        Assert.Equal(200, (await fixture.QueryAsync("GET", Route)).Status);

        Reply renamed = await RenameAsync(stored.Rules);
        Assert.Equal(200, renamed.Status);
        Assert.Contains(warning, renamed.Header(RulesReview.Header), StringComparison.Ordinal);
        Assert.Equal(500, (await RenameAsync(stored.Rules + "\n")).Status);

        Task<Reply> RenameAsync(string rules) =>
            fixture.QueryAsync("PUT", Route, $$"""{"Name":"renamed","Rules":"{{JsonEncodedText.Encode(rules)}}"}""");
    }

    [Theory]
    [InlineData("mesh", "mesh", """{"Kind":"mesh"}""")]
    [InlineData("proxy-defaults", "global", """{"Kind":"proxy-defaults","Name":"global"}""")]
    [InlineData("ingress-gateway", "g", """{"Kind":"ingress-gateway","Name":"g"}""")]
    [InlineData("terminating-gateway", "g", """{"Kind":"terminating-gateway","Name":"g"}""")]
    public async Task Mesh_deny_overrides_operator_write(string kind, string name, string entry)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        string denied = await agent.SecretAsync("""operator = "write" mesh = "deny" """);
        Reply response = await agent.SendAsync("PUT", "/v1/config", entry, denied);
        Assert.Equal(403, response.Status);
        Assert.EndsWith("lacks permission 'mesh:write'", response.Headers.GetValues(Denial.Header).Single(), StringComparison.Ordinal);
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/config", entry, await agent.SecretAsync("""operator = "write" """))).Status);
        Assert.Equal(403, (await agent.SendAsync("DELETE", $"/v1/config/{kind}/{name}", null, denied)).Status);
    }

    private static RulesReview Review(string text) => RulesReview.Run(text, AccessRules.CurrentSyntax, isStored: false);
}
