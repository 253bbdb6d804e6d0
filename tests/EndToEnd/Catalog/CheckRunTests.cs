using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests <c>checks list</c> and <c>checks run</c>.</summary>
public sealed class CheckRunTests
{
    private const string Root = "00000000-0000-0000-0000-000000000001";

    [Fact]
    public async Task Check_runs_on_request_under_its_own_permissions()
    {
        using var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        target.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$"""{"primary_datacenter":"dc1","acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{Root}}","agent":"{{Root}}"} } }""",
        });
        string checks = $$"""[{"CheckID":"port","TCP":"{{target.LocalEndPoint}}","Interval":"1h"},{"CheckID":"beat","TTL":"1h"}]""";
        await Until.True(
            async () => (await agent.Api.Put($"/v1/agent/service/register?token={Root}", $$"""{"Name":"web","Checks":{{checks}} }""")).Status == 200,
            "the registration");
        (string owner, string other) = (await CreateTokenAsync(agent, "web"), await CreateTokenAsync(agent, "db"));

        Assert.Equal(2, (await RunAsync(agent, owner, "run", "port")).Exit);
        target.Listen();
        Assert.Contains("Permission denied", (await RunAsync(agent, other, "run", "port")).Error);
        CommandResult passed = await RunAsync(agent, owner, "run", "port");
        Assert.Equal(0, passed.Exit);
        Assert.Matches(@"port +tcp +passing +20\S+Z +\S+s +passing\n\nTCP connect", passed.Out);

        // The catalog has the new status, and another run with the same result writes nothing.
        AgentResponse health = await agent.Api.Get($"/v1/health/checks/web?token={Root}");
        Assert.Contains("\"passing\"", health.Text);
        Assert.Equal(0, (await RunAsync(agent, owner, "run", "port")).Exit);
        Assert.Equal(health.Index, (await agent.Api.Get($"/v1/health/checks/web?token={Root}")).Index);

        Assert.Contains("has no interval", (await RunAsync(agent, owner, "run", "beat")).Error);
        Assert.Contains("Unknown check ID \"absent\"", (await RunAsync(agent, owner, "run", "absent")).Error);
        Assert.Matches(@"beat +ttl +critical +- +- +-\n", (await RunAsync(agent, owner, "list")).Out);
        (await agent.Api.Put($"/v1/agent/check/warn/beat?token={owner}")).Expect(200);
        (await agent.Api.Put($"/v1/agent/reload?token={Root}")).Expect(200);
        Assert.Matches(@"beat +ttl +warning +20\S+Z +0s +warning\n", (await RunAsync(agent, owner, "list")).Out);
        Assert.Equal("[]", (await agent.Api.Get("/v1/agent/check-runs")).Text.Trim());
    }

    private static async Task<string> CreateTokenAsync(Agent agent, string service)
    {
        string body = JsonSerializer.Serialize(new { ServiceIdentities = new[] { new { ServiceName = service } } });
        return (await agent.Api.Put($"/v1/acl/token?token={Root}", body)).Expect(200).Json.GetProperty("SecretID").GetString()!;
    }

    private static Task<CommandResult> RunAsync(Agent agent, string token, params string[] words) =>
        CommandResult.Create(["checks", .. words], new() { ["CONSUL_HTTP_ADDR"] = agent.HttpAddress, ["CONSUL_HTTP_TOKEN"] = token });
}
