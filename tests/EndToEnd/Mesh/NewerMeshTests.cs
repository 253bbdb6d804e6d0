using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the mesh settings of newer Consul versions against a running agent.</summary>
public sealed class NewerMeshTests
{
    [Fact]
    public async Task Settings_without_effect_are_logged_and_reported_by_doctor()
    {
        const string Entry = "config entry service-defaults/web has EnvoyExtensions, which are not supported: "
            + "proxies omit the listeners that an extension might restrict\n";
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"connect":{"enabled":true}}""" });
        (await agent.Api.Put("/v1/config", """
            {"Kind":"service-defaults","Name":"web","EnvoyExtensions":[{"Name":"builtin/lua"}],"MaxInboundConnections":5}
            """)).Expect(200);
        (await agent.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"ordinary","Protocol":"http"}""")).Expect(200);
        (await agent.Api.Put("/v1/agent/service/register", """
            {"Name":"api-proxy","Kind":"connect-proxy","Port":1,
             "Proxy":{"DestinationServiceName":"api","EnvoyExtensions":[{"Name":"builtin/lua"}]}}
            """)).Expect(200);
        await Until.True(() => agent.Output.Contains(Entry) && agent.Output.Contains("service api-proxy has EnvoyExtensions"), "the warnings are logged");
        string report = (await agent.Run("doctor")).Out;
        Assert.Contains("settings: " + Entry, report, StringComparison.Ordinal);
        Assert.Contains("services: api-proxy on n1 has EnvoyExtensions, which are not supported", report, StringComparison.Ordinal);
        Assert.DoesNotContain("ordinary", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Config_delete_checks_the_index_and_reads_a_file()
    {
        const string Entry = """{"Kind":"service-defaults","Name":"web"}""";
        using Agent agent = await Agent.StartAsync(new AgentOptions());
        (await agent.Api.Put("/v1/config", Entry)).Expect(200);
        string file = Path.Combine(agent.Folder, "web.json");
        await File.WriteAllTextAsync(file, Entry);
        ulong index = (await agent.Api.Get("/v1/config/service-defaults/web")).Json.GetProperty("ModifyIndex").GetUInt64();
        CommandResult stale = await agent.Run("config", "delete", "-cas", $"-modify-index={index - 1}", $"-filename={file}");
        Assert.Equal((1, "Config entry not deleted: service-defaults/web\n"), (stale.Exit, stale.Error));
        Assert.Equal(0, (await agent.Run("config", "delete", "-cas", $"-modify-index={index}", $"-filename={file}")).Exit);
        (await agent.Api.Get("/v1/config/service-defaults/web")).Expect(404);
    }

    [Theory]
    [InlineData("1.10", false)]
    [InlineData("1.21", true)]
    public async Task Conflicting_mesh_behaviors_follow_the_API_version(string version, bool isNewer)
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$"""{"api_version":"{{version}}","initial_state_level":0,"connect":{"enabled":true},"ports":{"grpc_tls":-1} }""",
        });
        await Until.True(async () => (await agent.Api.Get("/v1/discovery-chain/web")).Status == 200, "the CA is configured");
        (await agent.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""")).Expect(200);
        (await agent.Api.Put("/v1/config", """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":100,"RequestHeaders":{}}]}""")).Expect(200);
        AgentResponse authorized = await agent.Api.Send(HttpMethod.Post, "/v1/agent/connect/authorize", """
            {"Target":"b","ClientCertURI":"spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/a"}
            """u8.ToArray());
        Assert.Equal(isNewer, authorized.Text.Contains("Default behavior configured by ACLs", StringComparison.Ordinal));
        Assert.Equal(isNewer, await ContainsAsync("/v1/config/service-splitter/web", "RequestHeaders"));
        Assert.Equal(isNewer, await ContainsAsync("/v1/discovery-chain/web", "splitter:web.default.default"));
        Assert.Equal(isNewer, await ContainsAsync("/v1/connect/ca/configuration", "87600h"));

        async Task<bool> ContainsAsync(string path, string part) => (await agent.Api.Get(path)).Expect(200).Text.Contains(part, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.10", "deny", "allow", false)]
    [InlineData("1.10", "allow", "deny", false)]
    [InlineData("1.21", "allow", "deny", true)]
    public async Task Default_intention_policy_decides_where_no_intention_matches(string version, string intentions, string acls, bool isAllowed)
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$"""
                {"api_version":"{{version}}","default_intention_policy":"{{intentions}}","connect":{"enabled":true},"ports":{"grpc_tls":-1},
                "acl":{"enabled":true,"default_policy":"{{acls}}","tokens":{"master":"root"} } }
                """,
        });
        AgentResponse check = null!;
        await Until.True(
            async () => (check = await agent.Api.Get("/v1/connect/intentions/check?source=a&destination=b&token=root")).Status == 200, "the token exists");
        Assert.Equal(isAllowed, check.Json.GetProperty("Allowed").GetBoolean());
        AgentResponse authorized = await agent.Api.Send(HttpMethod.Post, "/v1/agent/connect/authorize?token=root", """
            {"Target":"b","ClientCertURI":"spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/a"}
            """u8.ToArray());
        Assert.Equal(isAllowed, authorized.Json.GetProperty("Authorized").GetBoolean());
    }
}
