namespace Consul.Fast.Cluster.Tests.Faults.Injectors;

/// <summary>Restarts the leader in an orderly way. No request through a client agent may fail, or wait for an election timeout.</summary>
internal sealed class RestartLeader : Fault
{
    private const double BoundSeconds = 1.5;

    public override async Task InjectAsync(Round round, Random random)
    {
        string key = $"kv/{round.Name}/planned";
        await round.RetryAsync(ApiRequest.Put(key, "first"));
        foreach (ClusterAgent voter in round.Deployment.Voters) voter.DiskDelay = TimeSpan.FromMilliseconds(50);
        List<Task> requests = [];
        Task stop = Task.CompletedTask;
        for (int i = 0; i < 20; i++)
        {
            if (i == 10) stop = round.Leader.TerminateAsync();
            ClusterAgent client = random.Pick(round.Deployment.Clients);
            requests.Add(round.ExpectWithinAsync(client, ApiRequest.Put(key, $"{i}"), BoundSeconds));
            requests.Add(round.ExpectWithinAsync(client, ApiRequest.Get($"agent/connect/ca/leaf/{round.Name}-{i}"), BoundSeconds));
            // Each write wakes these queries, which then confirm leadership again.
            requests.Add(round.ExpectWithinAsync(client, ApiRequest.Get($"{key}?consistent&index={uint.MaxValue}&wait=1s"), 1 + BoundSeconds));
            await round.DelayAsync(0.03);
        }

        await Task.WhenAll([stop, .. requests]);
        foreach (ClusterAgent voter in round.Deployment.Voters) voter.DiskDelay = TimeSpan.Zero;
        await round.Leader.StartAsync();
    }
}

/// <summary>
/// Makes the leader and a follower leave together, while the third voter is briefly paused, so that it is the last to have the whole log.
/// That voter must continue alone.
/// </summary>
internal sealed class ScaleDown : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent remaining = round.PickFollower(random);
        ClusterAgent[] leaving = [.. round.Deployment.Voters.Where(voter => voter != remaining)];
        string key = $"kv/{round.Name}/scaled";
        Task leaves = Task.CompletedTask;
        await PauseAgent.PauseAsync(remaining, async () =>
        {
            await round.Api.SendAsync(round.Leader, ApiRequest.Put(key, "missed"));
            leaves = Task.WhenAll(leaving.Select(async voter =>
            {
                await round.DelayAsync(random.Between(0, 0.05));
                await round.ExpectWithinAsync(voter, ApiRequest.Put("agent/leave"), seconds: 30);
                await voter.StopAsync();
            }));
            await round.DelayAsync(0.7);
        });
        await leaves;
        await round.ExpectWithinAsync(remaining, ApiRequest.Put(key, "alone"), seconds: 2);
        foreach (ClusterAgent voter in leaving) await voter.StartAsync();
    }
}

/// <summary>Stalls one sync on each leader, again and again. No disk is worse than another, so the leader may change only once.</summary>
internal sealed class StallEachLeader : Fault
{
    /// <summary>Longer than the election timeout.</summary>
    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(3);

    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent observer = round.Deployment.Replica;
        ulong term = observer.Server.Consensus.Status.Term;
        for (int i = 0; i < 5; i++)
        {
            ClusterAgent leader = await round.Cluster.FindLeaderAsync(observer);
            leader.DiskDelay = s_stall;
            Task write = round.Api.SendAsync(leader, ApiRequest.Put($"kv/{round.Name}/stalled", $"{i}"));
            await round.DelayAsync(0.1);
            leader.DiskDelay = TimeSpan.Zero;
            await Task.WhenAll(write, round.DelayAsync(random.Between(4, 6)));
        }

        Assert.InRange(observer.Server.Consensus.Status.Term - term, 0UL, 1UL);
    }
}
