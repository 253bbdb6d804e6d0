using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Commands and updates do what was requested, and change nothing else.</summary>
public sealed class CommandIntentTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private const string Root = "11111111-2222-4333-8444-555555555555";

    private Agent Agent => shared.Agent;

    [Fact]
    public async Task New_description_keeps_a_tokens_links_and_the_token_flag_overrides_the_environment()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$"""{"primary_datacenter":"dc1","acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{Root}}"} } }""",
        });
        await Until.True(async () => (await agent.Api.Get($"/v1/acl/token/self?token={Root}")).Status == 200, "ACLs are ready");
        const string Links = """{"Policies":[{"Name":"global-management"}],"ServiceIdentities":[{"ServiceName":"web"}]}""";
        string id = (await agent.Api.Put($"/v1/acl/token?token={Root}", Links)).Expect(200).Json.GetProperty("AccessorID").GetString()!;
        string file = Path.Combine(Leftovers.NewFolder("token"), "token");
        await File.WriteAllTextAsync(file, "unknown");

        CommandResult updated = await CommandResult.Create(
            ["acl", "token", "update", $"-id={id}", "-description=new", $"-token={Root}"],
            new() { ["CONSUL_HTTP_ADDR"] = agent.HttpAddress, ["CONSUL_HTTP_TOKEN_FILE"] = file });

        Assert.Equal((0, ""), (updated.Exit, updated.Error));
        JsonElement token = (await agent.Api.Get($"/v1/acl/token/{id}?token={Root}")).Json;
        Assert.Equal("new", token.GetProperty("Description").GetString());
        Assert.Equal((1, 1), (token.GetProperty("Policies").GetArrayLength(), token.GetProperty("ServiceIdentities").GetArrayLength()));
    }

    [Fact]
    public async Task Partial_autopilot_update_keeps_the_other_fields()
    {
        const string Target = "/v1/operator/autopilot/configuration";
        (await Agent.Api.Put(Target, """{"MinQuorum":3,"MaxTrailingLogs":0}""")).Expect(200);

        Assert.StartsWith(
            """{"CleanupDeadServers":true,"LastContactThreshold":"200ms","MaxTrailingLogs":0,"MinQuorum":3,"ServerStabilizationTime":"10s",""",
            string.Concat((await Agent.Api.Get(Target)).Text.Where(static c => !char.IsWhiteSpace(c))),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_with_recurse_lists_all_levels()
    {
        foreach (string key in (string[])["tree/a", "tree/b/c"]) (await Agent.Api.Put($"/v1/kv/{key}", "1")).Expect(200);

        Assert.Equal("tree/a\ntree/b/\n", (await Agent.Run("kv", "get", "-keys", "tree/")).Out);
        Assert.Equal("tree/a\ntree/b/c\n", (await Agent.Run("kv", "get", "-keys", "-recurse", "tree/")).Out);
    }

    [Fact]
    public async Task Intention_is_replaced_after_an_edit_by_name()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"connect":{"enabled":true}}""" });
        const string Target = "/v1/connect/intentions/exact?source=web&destination=db";
        await Until.True(async () => (await agent.Api.Put(Target, """{"Action":"deny"}""")).Status == 200, "intentions are ready");

        Assert.Equal(new CommandResult(0, "", ""), await agent.Run("intention", "create", "-replace", "-allow", "web", "db"));
        Assert.Equal("allow", (await agent.Api.Get(Target)).Json.GetProperty("Action").GetString());
    }

    [Fact]
    public async Task Default_check_of_a_sidecar_connects_to_the_sidecars_address()
    {
        const string Service = """{"Name":"web","Port":80,"Connect":{"SidecarService":{"Address":"127.0.0.77","Port":1}}}""";
        (await Agent.Api.Put("/v1/agent/service/register", Service)).Expect(200);

        await Until.True(
            async () => (await Agent.Api.Get("/v1/agent/checks")).Text.Contains("dial tcp 127.0.0.77:1:", StringComparison.Ordinal),
            "the check has run");
    }
}
