namespace Consul.Fast.Cluster.Tests.Faults.Injectors;

/// <summary>Cuts some agents off from all others, often for long enough that gossip marks them as failed.</summary>
internal abstract class Partition : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent[] side = ChooseSide(round, random);
        round.History.AddStep($"cutting off {string.Join(", ", side.Select(agent => agent.Name))}");
        round.Cluster.Network.Partition(side);
        await round.DelayAsync(random.Between(4, 20));
        round.Cluster.Network.Heal();
    }

    protected abstract ClusterAgent[] ChooseSide(Round round, Random random);
}

/// <summary>The leader keeps one client, whose requests it must not serve from its outdated state.</summary>
internal sealed class IsolateLeader : Partition
{
    protected override ClusterAgent[] ChooseSide(Round round, Random random) => [round.Leader, random.Pick(round.Deployment.Clients)];
}

internal sealed class SplitRandomly : Partition
{
    protected override ClusterAgent[] ChooseSide(Round round, Random random) =>
        [.. round.Deployment.Agents.OrderBy(_ => random.Next()).Take(random.Next(1, 4))];
}

internal sealed class SplitDatacenters : Partition
{
    protected override ClusterAgent[] ChooseSide(Round round, Random random) => [round.Deployment.Secondary];
}

/// <summary>Drops datagrams, and delays all traffic.</summary>
internal sealed class DegradeNetwork : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        var network = round.Cluster.Network;
        (double lossRate, TimeSpan maxDelay) = (network.LossRate, network.MaxDelay);
        (network.LossRate, network.MaxDelay) = (random.Between(0.1, 0.5), TimeSpan.FromMilliseconds(random.Between(20, 400)));
        await round.DelayAsync(random.Between(5, 15));
        (network.LossRate, network.MaxDelay) = (lossRate, maxDelay);
    }
}

/// <summary>
/// Cuts off the read replica. Streams at client agents must leave it, its own streams must report their staleness, and its blocking
/// queries in the default mode must fail.
/// </summary>
internal sealed class IsolateReplica : Fault
{
    /// <summary>The documented 3 s of lag, 2 s between checks and 5 s for streams to follow, and a margin.</summary>
    private const int MoveSeconds = 12;

    /// <summary>Long enough for clients to select the replica again after an earlier fault.</summary>
    private const int SelectionSeconds = 4;

    public override async Task InjectAsync(Round round, Random random)
    {
        await round.DelayAsync(SelectionSeconds);
        string key = $"{round.Name}/replica";
        var feed = new ChangeFeed(round, ApiRequest.Get($"stream/kv/{key}?stale"));
        ClusterAgent replica = round.Deployment.Replica;
        await Task.WhenAll(
        [
            .. round.Deployment.Clients.Select(client => ExpectAsync(client, "left the replica", e => e.Values.Contains("written"))),
            ExpectAsync(replica, "reported that it is stale", e => e.Type == "stale"),
            ExpectFailureAsync(wait: "3s"),
            ExpectFailureAsync(wait: "5m"),
            CutOffAsync(),
        ]);
        round.Cluster.Network.Heal();

        async Task CutOffAsync()
        {
            await round.DelayAsync(1);
            round.Cluster.Network.Partition([replica]);
            await round.RetryAsync(ApiRequest.Put($"kv/{key}", "written"));
        }

        async Task ExpectFailureAsync(string wait)
        {
            // The replica holds a default read for 21 s, and its last attempt may wait for a connection.
            ApiRequest query = ApiRequest.Get($"kv/{key}?index={uint.MaxValue}&wait={wait}") with { Timeout = TimeSpan.FromSeconds(35) };
            ApiResponse response = await round.Api.SendAsync(replica, query);
            Assert.True(response.Status == 500, $"a blocking query with wait={wait} at the cut-off replica returned {response}");
        }

        async Task ExpectAsync(ClusterAgent agent, string what, Func<FeedEvent, bool> isExpected)
        {
            bool hasArrived = false;
            await feed.ReadAsync(agent, position: null, 1 + MoveSeconds, received => hasArrived |= isExpected(received));
            Assert.True(hasArrived, $"the stream at {agent.Name} has not {what} within {MoveSeconds} s");
        }
    }
}
