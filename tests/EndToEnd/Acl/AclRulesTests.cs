using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>What an operator sees after writing ACL rules with a mistake.</summary>
public sealed class AclRulesTests
{
    private const string Root = "11111111-2222-4333-8444-555555555555";

    [Theory]
    [InlineData("/v1/acl/policy", "ACL policy has rules that have no effect")]
    [InlineData("/v1/acl/create", "legacy ACL token has rules that have no effect")]
    public async Task Duplicate_keys_are_rejected_and_unknown_keys_are_reported(string route, string logLine)
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$"""{"acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{Root}}"} } }""",
        });
        await Until.True(async () => (await agent.Api.Get($"/v1/acl/policies?token={Root}")).Status == 200, "the ACL system");

        AgentResponse rejected = await WriteAsync("""key "a" { policy = "deny" policy = "write" }""");
        Assert.Contains("duplicate key \"policy\" in key \"a\"", rejected.Expect(500).Text, StringComparison.Ordinal);

        rejected = await WriteAsync("""keyprefix "a" { policy = "deny" }""");
        Assert.Contains("would have no effect: unknown key \"keyprefix\"", rejected.Expect(500).Text, StringComparison.Ordinal);

        AgentResponse warned = await WriteAsync("""keyprefix "a" { policy = "read" } "é\n" = 1""");
        string warnings = warned.Expect(200).Headers["X-Consul-ACL-Rules-Warning"];
        Assert.StartsWith("At 1:1: unknown key \"keyprefix\" is ignored", warnings, StringComparison.Ordinal);
        Assert.EndsWith("\\n\" is ignored", warnings, StringComparison.Ordinal);
        await Until.True(() => agent.Output.Contains(logLine) && agent.Output.Contains("keyprefix"), "the warning in the log");

        CommandResult created = await agent.Run("acl", "policy", "create", $"-token={Root}", "-name=q", "-rules=keyprefix \"a\" {}");
        Assert.Equal(0, created.Exit);
        Assert.StartsWith("Warning: At 1:1: unknown key \"keyprefix\" is ignored", created.Error, StringComparison.Ordinal);

        Task<AgentResponse> WriteAsync(string rules) =>
            agent.Api.Put($"{route}?token={Root}", $$"""{"Name":"p","Rules":"{{JsonEncodedText.Encode(rules)}}"}""");
    }
}
