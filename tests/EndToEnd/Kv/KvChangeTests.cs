using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Follows KV changes through client agents.</summary>
public sealed class KvChangeTests
{
    [Fact]
    public async Task Secured_client_delivers_only_readable_changes()
    {
        const string Manager = ClosedCluster.Manager;
        using var cluster = new ClosedCluster();
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [cluster.ServerFlag] });
        await File.WriteAllTextAsync(cluster.IntroFile("c1"), cluster.Issuer.GetToken("c1"));
        using Agent client = ClosedCluster.Launch("c1", cluster.ClientFlags("c1", server.ServerPort));
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        (await server.Api.Put($"/v1/acl/policy?{Manager}", """{"Name":"p","Rules":"key_prefix \"a/open\" { policy = \"read\" }"}""")).Expect(200);
        JsonElement token = (await server.Api.Put($"/v1/acl/token?{Manager}", """{"Policies":[{"Name":"p"}]}""")).Expect(200).Json;
        string target = $"/v1/kv/a/?recurse&changes&token={token.GetProperty("SecretID")}";

        AgentResponse first = (await client.Api.Get(target)).Expect(200);
        Task<AgentResponse>[] waiting = [.. Enumerable.Range(0, 20).Select(_ => client.Api.Get(After(target, first)))];
        (await client.Api.Put($"/v1/kv/a/secret?{Manager}", "1")).Expect(200);
        (await client.Api.Put($"/v1/kv/a/open?{Manager}", "1")).Expect(200);
        AgentResponse[] deltas = await Task.WhenAll(waiting);
        Assert.All(deltas, static delta => Assert.Equal(["a/open"], GetKeys(delta)));

        Task<AgentResponse> revoked = client.Api.Get(After(target, deltas[0]));
        (await server.Api.Delete($"/v1/acl/token/{token.GetProperty("AccessorID")}?{Manager}")).Expect(200);
        (await client.Api.Put($"/v1/kv/a/open?{Manager}", "2")).Expect(200);
        (await revoked).Expect(403);
    }

    [Fact]
    public async Task Every_change_arrives_once_across_a_leader_crash()
    {
        using var cluster = new Cluster();
        Agent[] servers = await cluster.ServersAsync(3);
        Agent client = await cluster.JoinedClientAsync("c1", servers[0]);
        await ServerGroup.PutAsync(client, "start", "1");
        AgentResponse start = (await client.Api.Get("/v1/kv/a/?recurse&changes")).Expect(200);
        string[] keys = [.. Enumerable.Range(0, 40).Select(static number => $"a/{number}")];
        Task<List<string>>[] followers = [FollowAsync(""), FollowAsync(""), FollowAsync("&stale")];
        foreach (string key in keys)
        {
            Agent? leader = null;
            if (key == keys[20]) await Until.True(async () => (leader = await Cluster.LeaderAsync(client, servers)) is not null, "a leader");
            if (leader is not null) await leader.KillAsync();
            // A retried write of the same value changes nothing.
            await ServerGroup.PutAsync(client, key, "1");
        }

        Assert.All(await Task.WhenAll(followers).WaitAsync(4 * Until.Deadline), received => Assert.Equal(keys, received));

        async Task<List<string>> FollowAsync(string mode)
        {
            var received = new List<string>();
            for (AgentResponse last = start; !received.Contains(keys[^1]);)
            {
                AgentResponse next = await client.Api.Get(After($"/v1/kv/a/?recurse&changes&wait=10s{mode}", last));
                // An election may outlast the retries, in which case a client repeats its request.
                if (next.Status == 500) continue;
                received.AddRange(GetKeys(last = next));
            }

            return received;
        }
    }

    private static string After(string target, AgentResponse last) => $"{target}&index={last.Index}&view={last.Json.GetProperty("View")}";

    private static string[] GetKeys(AgentResponse delta)
    {
        Assert.False(delta.Expect(200).Json.GetProperty("Resync").GetBoolean());
        return
        [
            .. from commit in delta.Json.GetProperty("Commits").EnumerateArray()
               from change in commit.GetProperty("Changes").EnumerateArray()
               select change.GetProperty("Key").ToString(),
        ];
    }
}
