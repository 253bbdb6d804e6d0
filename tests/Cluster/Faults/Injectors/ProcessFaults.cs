namespace Consul.Fast.Cluster.Tests.Faults.Injectors;

/// <summary>Kills agents, and starts them again with their data.</summary>
internal abstract class Kill : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent[] victims = ChooseVictims(round);
        await Task.WhenAll(victims.Select(agent => agent.KillAsync()));
        await round.DelayAsync(random.Between(0, 10));
        await Task.WhenAll(victims.Select(agent => agent.StartAsync()));
    }

    protected abstract ClusterAgent[] ChooseVictims(Round round);
}

internal sealed class KillLeader : Kill
{
    protected override ClusterAgent[] ChooseVictims(Round round) => [round.Leader];
}

internal sealed class KillAllServers : Kill
{
    protected override ClusterAgent[] ChooseVictims(Round round) => round.Deployment.Servers;
}

/// <summary>Stops any agent gracefully, and starts it again.</summary>
internal sealed class RestartAgent : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent agent = random.Pick(round.Deployment.Agents);
        round.History.AddStep($"restarting {agent.Name}");
        await agent.StopAsync();
        await round.DelayAsync(random.Between(0, 5));
        await agent.StartAsync();
    }
}

internal sealed class PauseAgent : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent agent = random.Pick(round.Deployment.Agents);
        round.History.AddStep($"pausing {agent.Name}");
        await PauseAsync(agent, () => round.DelayAsync(random.Between(1, 15)));
    }

    /// <summary>Resumes the agent even after a failure, because a paused agent cannot shut down.</summary>
    public static async Task PauseAsync(ClusterAgent agent, Func<Task> meanwhile)
    {
        agent.Pause();
        try
        {
            await meanwhile();
        }
        finally
        {
            agent.Resume();
        }
    }
}

/// <summary>Pauses the leader. Its successor must spare expired keys, whose renewals may be waiting for the paused server.</summary>
internal sealed class PauseLeader : Fault
{
    /// <summary>Longer than the key's TTL with its documented extension of 5 s, and shorter than the grace period of 20 s.</summary>
    private const int SparedSeconds = 10;

    public override async Task InjectAsync(Round round, Random random)
    {
        string key = $"kv/{round.Name}/spared";
        ClusterAgent follower = round.PickFollower(random);
        await round.RetryAsync(ApiRequest.Put($"{key}?ttl=3s", "alive"));
        await round.DelayAsync(1);
        await PauseAgent.PauseAsync(round.Leader, async () =>
        {
            if (!await IsElectedBeforeDetectionAsync(round, follower)) return;
            await round.DelayAsync(SparedSeconds);
            ApiResponse read = await round.Api.SendAsync(follower, ApiRequest.Get($"{key}?stale"));
            Assert.True(read.IsOk, $"a key was not spared while the previous leader was hanging: {read}");
        });
    }

    /// <summary>Waits for the next leader. It spares no keys if gossip has already marked the paused server as failed.</summary>
    private static async Task<bool> IsElectedBeforeDetectionAsync(Round round, ClusterAgent follower)
    {
        ClusterAgent? next = null;
        await round.UntilAsync(
            async () =>
            {
                string leader = (await round.Api.SendAsync(follower, ApiRequest.Get("status/leader"))).Text;
                next = round.Deployment.Voters.FirstOrDefault(voter => leader.Contains($"{voter.Address}:", StringComparison.Ordinal));
                return next is not null && next != round.Leader;
            },
            "another server is elected");
        return await round.ListsAsAliveAsync(next!, round.Leader);
    }
}

/// <summary>Transfers leadership every second or two. Keys must expire nevertheless.</summary>
internal sealed class ChurnLeaders : Fault
{
    private const int TtlSeconds = 10, Transfers = 30;

    public override async Task InjectAsync(Round round, Random random)
    {
        round.AreTtlWritesPaused = true;
        await TransferUntilExpiryAsync(round, random);
        round.AreTtlWritesPaused = false;
    }

    private static async Task TransferUntilExpiryAsync(Round round, Random random)
    {
        string key = $"kv/{round.Name}/churn";
        await round.RetryAsync(ApiRequest.Put($"{key}?ttl={TtlSeconds}s", "alive"));
        for (int i = 0; i < Transfers; i++)
        {
            await round.DelayAsync(random.Between(1, 2));
            if ((await round.SendAsync(random, ApiRequest.Get(key))).Status == 404) return;
            await round.RetryAsync(new ApiRequest(HttpMethod.Post, "operator/raft/transfer-leader"));
        }

        Assert.Fail($"a key with a TTL of {TtlSeconds} s outlived {Transfers} leaders");
    }
}
