using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>An agent never appears to enforce a security setting that is not in effect.</summary>
public sealed class ConfigGuardTests
{
    private const string AccessControl = """{"acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"all"}}}""";

    [Fact]
    public async Task Agent_with_ACLs_serves_only_requests_with_a_valid_token()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = AccessControl });
        Assert.Equal("deny", (await agent.Api.Get("/v1/status/leader")).Headers["X-Consul-Default-Acl-Policy"]);
        // The leader creates the master token as soon as it gains leadership.
        await Until.True(async () => (await agent.Api.Put("/v1/kv/k?token=all", "v")).Status == 200, "a write with the token");
        (await agent.Api.Get("/v1/kv/k?token=all")).Expect(200);
        Assert.Equal("Permission denied", (await agent.Api.Get("/v1/kv/k")).Expect(403).Text);
        Assert.Equal("ACL not found", (await agent.Api.Get("/v1/kv/k?token=other")).Expect(403).Text);
        (await agent.Api.Get("/v1/agent/self")).Expect(403);
        Assert.DoesNotContain("token=all", agent.Output.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reload_logs_the_settings_it_does_not_apply()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"enable_script_checks":true}""" });
        await File.WriteAllTextAsync(agent.ConfigFile, """{"enable_script_checks":false,"http_config":{"block_endpoints":["/v1/catalog"]}}""");
        Assert.Equal(0, (await agent.Run("reload")).Exit);
        await Until.True(() => agent.Output.Contains("takes effect at the next start: key=enable_script_checks"), "the warning");
        (await agent.Api.Get("/v1/catalog/nodes")).Expect(403);
        Assert.DoesNotContain("key=http_config", agent.Output.Text);
    }

    [Fact]
    public async Task Reload_does_not_apply_settings_that_need_a_restart()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = "{}" });
        await File.WriteAllTextAsync(
            agent.ConfigFile, """{"datacenter":"dc2","enable_debug":true,"acl":{"enabled":true,"default_policy":"deny"},"node_meta":{"a":"b"}}""");
        (await agent.Api.Put("/v1/agent/reload", "")).Expect(200);

        Assert.Equal("allow", (await agent.Api.Put("/v1/kv/k", "v")).Expect(200).Headers["X-Consul-Default-Acl-Policy"]);
        (await agent.Api.Get("/debug/pprof/")).Expect(401);
        JsonNode self = JsonNode.Parse((await agent.Api.Get("/v1/agent/self")).Text)!;
        Assert.Equal(
            ("dc1", false, "b"),
            ((string?)self["Config"]!["Datacenter"], (bool?)self["DebugConfig"]!["ACLsEnabled"], (string?)self["Meta"]!["a"]));
        Assert.Equal(
            ["acl.default_policy", "acl.enabled", "datacenter", "enable_debug"],
            ((string)self["Stats"]!["configuration"]!["wait_for_restart"]!).Split(", ").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Services_register_ignores_other_settings_in_the_file()
    {
        using Agent agent = await Agent.StartAsync();
        string file = Path.Combine(agent.Folder, "all.json");
        await File.WriteAllTextAsync(file, """{"acl":{"enabled":true},"service":{"name":"web"}}""");
        Assert.Equal("Registered service: web\n", (await agent.Run("services", "register", file)).Out);
    }
}
