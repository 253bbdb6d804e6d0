using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the tokens that authorize <c>operator raft recover</c>.</summary>
public sealed class RecoveredClusterTests
{
    private const string Root = "11111111-1111-1111-1111-111111111111";

    [Fact]
    public async Task Server_without_a_leader_authorizes_against_its_whole_log_after_a_restart()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(
            3, $$"""
            "acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{Root}}"} }
            """);
        Agent survivor = group.Running[0];
        (string deletedAccessor, string deleted) = await CreateTokenAsync(survivor);
        await Until.True(async () => await StatusAsync(survivor, deleted) == 200, "the survivor has the first token");
        (await survivor.Api.Get($"/v1/snapshot?stale&token={Root}")).Expect(200);
        (await survivor.Api.Delete($"/v1/acl/token/{deletedAccessor}?token={Root}")).Expect(200);
        (_, string created) = await CreateTokenAsync(survivor);
        await Until.True(async () => await StatusAsync(survivor, created) == 200, "the survivor has the second token");
        Agent[] servers = [.. group.Running];
        foreach (Agent server in servers) await group.KillAsync(server);
        string giveUp = "-give-up=" + string.Join(',', servers.Skip(1).Select(static server => File.ReadAllText($"{server.DataDir}/node-id")));

        group.Restart(survivor);
        await Cluster.Running(survivor);
        Assert.Equal((403, 200), (await StatusAsync(survivor, deleted), await StatusAsync(survivor, created)));
        (await survivor.Api.Get($"/v1/snapshot?stale&token={deleted}")).Expect(403);
        CommandResult denied = await survivor.Run("operator", "raft", "recover", $"-token={deleted}", giveUp);
        Assert.Contains("ACL not found", denied.Error, StringComparison.Ordinal);
        CommandResult recovery = await survivor.Run("operator", "raft", "recover", $"-token={created}", giveUp);
        Assert.True(recovery.Exit == 0, recovery.Error);
        Assert.DoesNotContain("network partition", recovery.Out, StringComparison.Ordinal);
        (await survivor.Api.Put($"/v1/kv/k?token={created}", "1")).Expect(200);
    }

    private static async Task<int> StatusAsync(Agent server, string token) => (await server.Api.Get($"/v1/agent/self?token={token}")).Status;

    private static async Task<(string Accessor, string Secret)> CreateTokenAsync(Agent server)
    {
        const string Body = """{"Policies":[{"Name":"global-management"}]}""";
        AgentResponse token = null!;
        await Until.True(async () => (token = await server.Api.Put($"/v1/acl/token?token={Root}", Body)).Status == 200, "a token");
        return (token.Json.GetProperty("AccessorID").GetString()!, token.Json.GetProperty("SecretID").GetString()!);
    }
}
