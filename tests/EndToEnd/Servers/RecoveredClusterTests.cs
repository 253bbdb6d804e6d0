using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests clients, other datacenters and tokens after a cluster is recovered with <c>operator raft recover</c>.</summary>
[StartsFirst]
public sealed class RecoveredClusterTests
{
    private const string Root = "11111111-1111-1111-1111-111111111111";

    [Fact]
    public async Task Clients_and_other_datacenters_never_return_to_abandoned_servers()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        (Agent survivor, Agent[] lost) = (group.Running[2], [.. group.Running.Take(2)]);
        Agent[] servers = [.. group.Running];
        using var others = new Cluster();
        Agent client = await others.ClientAsync(
            "c1", "\"retry_interval\":\"200ms\"", [.. servers.Select(static server => $"-retry-join={server.LanAddress}")]);
        Agent far = await others.ServerAsync(
            "far", "\"datacenter\":\"dc2\",\"retry_interval_wan\":\"200ms\"",
            [.. servers.Select(static server => $"-retry-join-wan=127.0.0.1:{server.WanPort}")]);
        Agent[] callers = [client, far];
        foreach (Agent caller in callers) await ServerGroup.PutAsync(caller, "k?dc=dc1", "before");
        await Cluster.Sees(far, "s3.dc1", 1, "?wan=1");
        await group.HaveAsync("k", "before");
        foreach (Agent server in lost) await group.KillAsync(server);
        await Until.True(async () => (await survivor.Run("operator", "raft", "recover", "-give-up=s1,s2")).Exit == 0, "the recovery");
        foreach (Agent caller in callers) await ServerGroup.PutAsync(caller, "k?dc=dc1", "after");
        string id = await File.ReadAllTextAsync(Path.Combine(survivor.DataDir, "raft", "cluster-id"));
        await Until.True(() => callers.All(caller => HasPersisted(caller, id)), "both callers have persisted the new cluster ID");

        // With these agents down, the abandoned servers cannot learn of the recovery, so they elect a leader.
        await group.KillAsync(survivor);
        foreach (Agent caller in callers) await caller.KillAsync();
        foreach (Agent server in lost) group.Restart(server);
        await group.HaveAsync("k", "before");
        foreach (Agent caller in callers)
        {
            caller.Start();
            await Cluster.Running(caller);
            await Until.True(() => caller.Output.Contains("ignoring a server that has the cluster ID from before"), "it meets them");
            (await caller.Api.Get("/v1/kv/k?dc=dc1&stale")).Expect(500);
            (await caller.Api.Put("/v1/kv/k?dc=dc1", "lost")).Expect(500);
        }

        group.Restart(survivor);
        foreach (Agent caller in callers)
        {
            AgentResponse read = null!;
            await Until.True(async () => (read = await caller.Api.Get("/v1/kv/k?dc=dc1&raw&consistent")).Status == 200, "a read");
            Assert.Equal("after", read.Text);
        }
    }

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

    private static bool HasPersisted(Agent agent, string cluster) =>
        File.ReadAllText(Path.Combine(agent.DataDir, "serf", "known-clusters")).Contains(cluster, StringComparison.Ordinal);

    private static async Task<int> StatusAsync(Agent server, string token) => (await server.Api.Get($"/v1/agent/self?token={token}")).Status;

    private static async Task<(string Accessor, string Secret)> CreateTokenAsync(Agent server)
    {
        const string Body = """{"Policies":[{"Name":"global-management"}]}""";
        AgentResponse token = null!;
        await Until.True(async () => (token = await server.Api.Put($"/v1/acl/token?token={Root}", Body)).Status == 200, "a token");
        return (token.Json.GetProperty("AccessorID").GetString()!, token.Json.GetProperty("SecretID").GetString()!);
    }
}
