namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>Observes and steers which voter a client agent uses, and bounds the requests through an agent.</summary>
internal static class ClientRoutes
{
    public static ClusterAgent PickFollower(this Round round, Random random) =>
        random.Pick([.. round.Deployment.Voters.Where(voter => voter != round.Leader)]);

    /// <summary>Returns the voter that receives a client agent's read, which is far larger than the other requests.</summary>
    public static async Task<ClusterAgent> FindVoterAsync(this Round round, ClusterAgent client)
    {
        ClusterAgent[] voters = round.Deployment.Voters;
        long[] before = [.. voters.Select(CountSent)];
        await round.Api.SendAsync(client, ApiRequest.Get($"kv/{new string('x', 4000)}"));
        return voters.Zip(before).MaxBy(each => CountSent(each.First) - each.Second).First;

        long CountSent(ClusterAgent voter) => round.Cluster.Network.GetRequestBytes(client, voter);
    }

    /// <summary>Makes a client agent prefer a voter. A server that has no route to a datacenter moves to the end of the list.</summary>
    public static Task AttachAsync(this Round round, ClusterAgent client, ClusterAgent voter) => round.UntilAsync(
        async () =>
        {
            await round.Api.SendAsync(client, ApiRequest.Get("kv/absent?dc=missing"));
            return await round.FindVoterAsync(client) == voter;
        },
        $"{client.Name} uses {voter.Name}");

    public static async Task<bool> ListsAsAliveAsync(this Round round, ClusterAgent agent, params ClusterAgent[] members) =>
        await round.Api.SendAsync(agent, ApiRequest.Get("agent/members")) is { IsOk: true } response
        && members.All(member => response.Json.EnumerateArray().Any(each =>
            each.GetProperty("Name").ValueEquals(member.Name) && each.GetProperty("Status").GetInt32() == (int)GossipStatus.Alive));

    /// <summary>Sends a request that must succeed in time.</summary>
    public static async Task<ApiResponse> ExpectWithinAsync(this Round round, ClusterAgent agent, ApiRequest request, double seconds)
    {
        ApiResponse response = await round.Api.SendAsync(agent, request with { Timeout = TimeSpan.FromSeconds(seconds) });
        Assert.True(response.IsOk, $"{request} through {agent.Name} did not succeed within {seconds} s: {response}");
        return response;
    }
}
