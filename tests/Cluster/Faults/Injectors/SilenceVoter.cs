namespace Consul.Fast.Cluster.Tests.Faults.Injectors;

/// <summary>
/// Pauses or cuts off one voter. Every request that is safe to repeat must succeed through every other agent, within a bound after it was
/// sent or after the other servers have a leader, whichever is later.
/// </summary>
internal sealed class SilenceVoter(bool isLeader, bool isPause) : Fault
{
    /// <summary>Long enough for the agents to learn of the state level, and for the previous round's voter to catch up.</summary>
    private const int SettlingSeconds = 12;

    private static readonly TimeSpan s_bound = TimeSpan.FromSeconds(2);

    /// <summary>An election that takes longer may exhaust <c>rpc_hold_timeout</c>.</summary>
    private static readonly TimeSpan s_electionMax = TimeSpan.FromSeconds(6);

    public override async Task InjectAsync(Round round, Random random)
    {
        string key = $"kv/{round.Name}/bounded";
        await round.RetryAsync(ApiRequest.Put(key, "first"));
        ApiResponse session = await round.RetryAsync(ApiRequest.CreateSession($"{round.Name}-renewed"));
        await round.DelayAsync(SettlingSeconds);
        string waiting = $"{key}?index={uint.MaxValue}&wait=100ms";
        ApiRequest[] reads =
        [
            ApiRequest.Get(key), ApiRequest.Get($"{key}?consistent"), ApiRequest.Get($"{key}?stale"),
            ApiRequest.Get(waiting), ApiRequest.Get($"{waiting}&consistent"),
            ApiRequest.Put($"session/renew/{session.Json.GetProperty("ID")}"),
        ];
        ClusterAgent victim = isLeader ? round.Leader : round.PickFollower(random);
        round.History.AddStep($"{(isPause ? "pausing" : "cutting off")} {victim.Name}");
        if (isPause)
        {
            await PauseAgent.PauseAsync(victim, CheckAsync);
            return;
        }

        round.Cluster.Network.Partition(victim);
        await CheckAsync();
        round.Cluster.Network.Heal();

        Task CheckAsync()
        {
            Task<TimeSpan> election = WaitForLeaderAsync(round, victim);
            // A write from another datacenter has no ID.
            return Task.WhenAll(
                from agent in round.Deployment.Agents
                where agent != victim
                from request in agent == round.Deployment.Secondary ? reads : [.. reads, .. CreateWrites(round, agent, key)]
                from delay in (double[])[0, random.Between(0, 5)]
                select ExpectAsync(round, agent, request, delay, election));
        }
    }

    private static ApiRequest[] CreateWrites(Round round, ClusterAgent agent, string key) =>
    [
        ApiRequest.Put(key, agent.Name),
        ApiRequest.PutJson("acl/token", new { Description = key }),
        ApiRequest.PutJson("config", new { Kind = "service-defaults", Name = $"{round.Name}-bounded", ExternalSNI = agent.Name }),
    ];

    private static async Task ExpectAsync(Round round, ClusterAgent agent, ApiRequest request, double delay, Task<TimeSpan> election)
    {
        await round.DelayAsync(delay);
        TimeSpan sent = round.History.Now;
        ApiResponse response = await round.Api.SendAsync(agent, request with { Timeout = TimeSpan.FromMinutes(1) });
        TimeSpan took = round.History.Now - sent;
        var leaderless = TimeSpan.FromTicks(Math.Max(0, (await election - sent).Ticks));
        Assert.True(
            (response.IsOk || leaderless > s_electionMax) && took <= leaderless + s_bound,
            $"{request} through {agent.Name} returned {response} after {took}, with no leader for {leaderless}");
    }

    /// <summary>Returns the time at which all other servers report a leader other than the victim.</summary>
    private static async Task<TimeSpan> WaitForLeaderAsync(Round round, ClusterAgent victim)
    {
        foreach (ClusterAgent server in round.Deployment.Servers.Where(server => server != victim))
        {
            await round.UntilAsync(
                async () => await round.Api.SendAsync(server, ApiRequest.Get("status/leader")) is { IsOk: true, Text: not "\"\"" } leader
                    && leader.Text != $"\"{victim.Address}:8300\"",
                $"{server.Name} has a leader");
        }

        return round.History.Now;
    }
}
