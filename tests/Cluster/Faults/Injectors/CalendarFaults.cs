namespace Consul.Fast.Cluster.Tests.Faults.Injectors;

/// <summary>
/// Sets wall clocks wrong for a while. A certificate matters only for a new connection, so a voter restarts after the correction.
/// </summary>
/// <param name="direction">1 for ahead, -1 for behind.</param>
/// <param name="isEveryHost">Whether the time source of all hosts is wrong, or only the leader's and one other agent's.</param>
internal sealed class StepClocks(int direction, bool isEveryHost) : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        Deployment deployment = round.Deployment;
        ClusterAgent[] hosts = isEveryHost ? [.. deployment.Agents, .. deployment.Partners] : [round.Leader, random.Pick(deployment.Agents)];
        // Long enough to renew leaves, agent certificates or intermediates.
        TimeSpan step = direction * TimeSpan.FromDays(isEveryHost ? 200 : random.Pick([3, 50, 200]));
        round.History.AddStep($"the clocks of {string.Join(", ", hosts.AsEnumerable())} are off by {step.Days} days");
        foreach (ClusterAgent host in hosts) host.ClockOffset = step;
        await round.DelayAsync(random.Between(35, 45));
        foreach (ClusterAgent host in hosts) host.ClockOffset = TimeSpan.Zero;
        await round.DelayAsync(random.Between(0, 5));
        ClusterAgent restarted = random.Pick(deployment.Voters);
        await restarted.KillAsync();
        await restarted.StartAsync();
    }
}

/// <summary>Switches off the agents of both datacenters until their certificates have expired, and starts them one by one.</summary>
internal sealed class LongDowntime : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent[] agents = [.. round.Deployment.Agents];
        await Task.WhenAll(agents.Select(agent => agent.KillAsync()));
        int days = random.Next(100, 500);
        round.History.AddStep($"{days} days pass");
        round.Cluster.Skip(TimeSpan.FromDays(days));
        random.Shuffle(agents);
        foreach (ClusterAgent agent in agents)
        {
            await agent.StartAsync();
            await round.DelayAsync(random.Between(0, 15));
        }
    }
}
