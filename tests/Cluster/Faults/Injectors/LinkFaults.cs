namespace Consul.Fast.Cluster.Tests.Faults.Injectors;

/// <summary>
/// Cuts each client agent off from the voter that it uses, several times. The requests that were in flight arrive when the link returns,
/// after their retries have ended.
/// </summary>
internal sealed class CutClientLinks : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        for (int i = 0; i < 3; i++)
        {
            foreach (ClusterAgent client in round.Deployment.Clients) round.Cluster.Network.CutLink(client, await round.FindVoterAsync(client));
            await round.DelayAsync(random.Between(5, 7));
            round.Cluster.Network.Heal();
            await round.DelayAsync(random.Between(0.5, 1));
        }
    }
}

/// <summary>Cuts a follower off from the other servers only. Its client agents must leave it, and must not return to it after an error.</summary>
internal sealed class IsolateFollower : Fault
{
    /// <summary>The 10 s between probes, and the time to find another server.</summary>
    private const int MoveSeconds = 12;

    public override async Task InjectAsync(Round round, Random random)
    {
        Deployment deployment = round.Deployment;
        ClusterAgent follower = round.PickFollower(random);
        foreach (ClusterAgent client in deployment.Clients) await round.AttachAsync(client, follower);
        // Without its read replica, a client agent sends stale reads to its voter.
        round.Cluster.Network.CutLink(deployment.Clients[0], deployment.Replica);
        foreach (ClusterAgent server in deployment.Servers.Where(server => server != follower)) round.Cluster.Network.CutLink(follower, server);
        await round.DelayAsync(MoveSeconds);
        await Task.WhenAll(deployment.Clients.Select(client => CheckAsync(round, client)));
        round.Cluster.Network.Heal();
    }

    private static async Task CheckAsync(Round round, ClusterAgent client)
    {
        string key = $"kv/{round.Name}/{client.Name}";
        for (int i = 0; i < 12; i++)
        {
            // This error moves the client agent to its next server.
            await round.Api.SendAsync(client, ApiRequest.Get($"{key}?dc=missing"));
            await round.ExpectWithinAsync(client, ApiRequest.Put(key, $"{i}"), seconds: 1);
            await round.DelayAsync(0.5);
            ApiResponse read = await round.ExpectWithinAsync(client, ApiRequest.Get($"{key}?raw&stale"), seconds: 1);
            Assert.True(read.Text == $"{i}", $"a stale read through {client.Name} returned {read.Text} instead of {i}");
        }
    }
}

/// <summary>Cuts one voter off from the second datacenter. Its client agent must read that datacenter through another voter.</summary>
internal sealed class BreakWanLink : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        (ClusterAgent client, ClusterAgent voter) = (random.Pick(round.Deployment.Clients), round.PickFollower(random));
        string key = $"kv/{round.Name}/remote?dc=dc2";
        await round.RetryAsync(ApiRequest.Put(key, "value"));
        // The voter first finds the datacenter silent, and later unreachable.
        round.Cluster.Network.CutLink(voter, round.Deployment.Secondary);
        for (int i = 0; i < 4; i++)
        {
            await round.AttachAsync(client, voter);
            await round.ExpectWithinAsync(client, ApiRequest.Get(key), seconds: 2);
            await round.DelayAsync(random.Between(3, 6));
        }

        round.Cluster.Network.Heal();
    }
}

/// <summary>Slows down a client agent's uplink. Its server is healthy, so a large write must be sent once.</summary>
internal sealed class SlowUplink : Fault
{
    private const int ValueBytes = 400_000;

    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent client = random.Pick(round.Deployment.Clients);
        int bytesPerSecond = random.Next(90_000, 200_000);
        round.Cluster.Network.LimitUplink(client, bytesPerSecond);
        long before = CountSent();
        double seconds = 1 + ((double)ValueBytes / bytesPerSecond);
        await round.ExpectWithinAsync(client, new(HttpMethod.Put, $"kv/{round.Name}/large", new byte[ValueBytes]), seconds);
        Assert.InRange(CountSent() - before, ValueBytes, 1.5 * ValueBytes);
        round.Cluster.Network.Heal();
        await round.RetryAsync(ApiRequest.Delete($"kv/{round.Name}/large"));

        long CountSent() => round.Deployment.Voters.Sum(voter => round.Cluster.Network.GetRequestBytes(client, voter));
    }
}

/// <summary>Drops a client agent's large packets. A large write then blocks each connection that it tries, but reads must continue.</summary>
internal sealed class DropLargePackets : Fault
{
    private const int PacketBytesMax = 3500;

    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent client = random.Pick(round.Deployment.Clients);
        string key = $"kv/{round.Name}/blocked";
        await round.RetryAsync(ApiRequest.Put(key, "small"));
        round.Cluster.Network.LimitPacketSize(client, PacketBytesMax);
        Task write = round.Api.SendAsync(client, new ApiRequest(HttpMethod.Put, $"{key}/large", new byte[PacketBytesMax + 500]));
        while (!write.IsCompleted)
        {
            await round.ExpectWithinAsync(client, ApiRequest.Get(key), seconds: 2);
            await round.DelayAsync(0.3);
        }

        round.Cluster.Network.Heal();
    }
}

/// <summary>Cuts the client agents off from all servers.</summary>
internal sealed class IsolateClients : Partition
{
    protected override ClusterAgent[] ChooseSide(Round round, Random random) => round.Deployment.Clients;
}

/// <summary>Restarts all agents without <c>retry_join</c> while the network is down. They must form their cluster again by themselves.</summary>
internal sealed class StartBeforeNetwork : Fault
{
    /// <summary>Longer than the one attempt that the pool makes with each member of its snapshot.</summary>
    private const int DownSeconds = 60;

    /// <summary>An agent that has missed the gossip about a member learns of it in a state exchange, every 30 s with a random peer.</summary>
    private const int FindSeconds = 90;

    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent[] agents = [.. round.Deployment.Servers, .. round.Deployment.Clients];
        await Task.WhenAll(agents.Select(agent => agent.KillAsync()));
        foreach (ClusterAgent agent in agents)
        {
            round.Cluster.Network.Partition(agent);
            agent.Flags.Remove(round.Deployment.JoinFlag);
            await agent.StartAsync();
            agent.Flags.Add(round.Deployment.JoinFlag);
        }

        await round.DelayAsync(DownSeconds);
        round.Cluster.Network.Heal();
        foreach (ClusterAgent agent in agents)
        {
            await round.UntilAsync(
                async () => await round.Api.SendAsync(agent, ApiRequest.Get("agent/members")) is { IsOk: true } members
                    && members.Json.GetArrayLength() == agents.Length,
                $"{agent.Name} finds its former members",
                FindSeconds);
        }
    }
}
