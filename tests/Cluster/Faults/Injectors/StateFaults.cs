namespace Consul.Fast.Cluster.Tests.Faults.Injectors;

internal sealed class SlowDisks : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        foreach (ClusterAgent server in round.Deployment.Servers) server.DiskDelay = TimeSpan.FromMilliseconds(random.Between(20, 800));
        await round.DelayAsync(random.Between(5, 15));
        foreach (ClusterAgent server in round.Deployment.Servers) server.DiskDelay = TimeSpan.Zero;
    }
}

/// <summary>Raises the state level from 0 through 1 to 2, or from 2 to 3.</summary>
internal sealed class RaiseLevel : Fault
{
    public override async Task InjectAsync(Round round, Random random)
    {
        do await round.RetryAsync(ApiRequest.Put($"operator/raft/state-level?level={++round.Deployment.Level}"));
        while (round.Deployment.Level < 2);
    }
}

/// <summary>Saves a snapshot, and restores it a few seconds later.</summary>
internal sealed class RestoreSnapshot : Fault
{
    public override bool DiscardsWrites => true;

    public override async Task InjectAsync(Round round, Random random)
    {
        string key = $"kv/{round.Name}/restored";
        await round.RetryAsync(ApiRequest.Put($"{key}?cas=0", "saved"));
        ApiResponse snapshot = await round.RetryAsync(ApiRequest.Get("snapshot"));
        // An abandoned request could take effect after the restore, so these requests outlast the other faults.
        TimeSpan timeout = TimeSpan.FromMinutes(1);
        await round.RetryAsync(ApiRequest.Put(key, "discarded") with { Timeout = timeout });
        await round.DelayAsync(random.Between(1, 4));
        await round.RetryAsync(new ApiRequest(HttpMethod.Put, "snapshot", snapshot.Body) { Timeout = timeout });
        string value = (await round.RetryAsync(ApiRequest.Get($"{key}?raw&consistent"))).Text;
        Assert.True(value == "saved", $"{key} is '{value}' after the restore");
    }
}

/// <summary>
/// Loses all servers but one follower, which has missed the latest commits. Then follows the runbook: recovers the cluster from the
/// survivor, and starts the other servers without their Raft data.
/// </summary>
internal sealed class RecoverQuorum : Fault
{
    public override bool DiscardsWrites => true;

    public override async Task InjectAsync(Round round, Random random)
    {
        ClusterAgent survivor = round.PickFollower(random);
        ClusterAgent[] lost = [.. round.Deployment.Servers.Where(server => server != survivor)];
        round.History.AddStep($"{survivor.Name} will survive");
        round.Cluster.Network.Partition([survivor]);
        await round.DelayAsync(random.Between(2, 4));
        await Task.WhenAll(lost.Select(server => server.KillAsync()));
        round.Cluster.Network.Heal();

        await round.UntilAsync(() => TryRecoverAsync(round, survivor), "the recovery succeeds");
        foreach (ClusterAgent server in lost) Directory.Delete(Path.Combine(server.DataDirectory, "raft"), recursive: true);
        await Task.WhenAll(lost.Select(server => server.StartAsync()));
    }

    private static async Task<bool> TryRecoverAsync(Round round, ClusterAgent survivor)
    {
        ApiResponse servers = await round.Api.SendAsync(survivor, ApiRequest.Get("operator/servers"));
        if (!servers.IsOk) return false;
        IEnumerable<string> lost = servers.Json.EnumerateArray()
            .Where(server => server.GetProperty("InRaft").GetBoolean() && !server.GetProperty("Answers").GetBoolean())
            .Select(server => $"give-up={server.GetProperty("ID")}");
        ApiRequest recover = ApiRequest.Put($"operator/raft/recover?{string.Join('&', lost)}") with { Timeout = TimeSpan.FromMinutes(1) };
        return (await round.Api.SendAsync(survivor, recover)).IsOk;
    }
}
