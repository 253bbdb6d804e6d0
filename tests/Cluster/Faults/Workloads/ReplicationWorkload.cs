namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>The secondary datacenter's copy of a key converges on the source, and a local write to the copy is reverted.</summary>
internal sealed class ReplicationWorkload(Round round) : Workload
{
    /// <summary>The documentation promises the repair "within seconds".</summary>
    private const int RepairSeconds = 30;

    private readonly string _key = $"kv/{Deployment.ReplicatedPrefix}{round.Name}";
    private int _lastNumber;

    public override Task StartAsync()
    {
        round.Repeat(1, async random =>
        {
            if ((await round.SendAsync(random, ApiRequest.Put(_key, $"{++_lastNumber}"))).IsOk) ReportProgress();
        });
        return Task.CompletedTask;
    }

    public override async Task CheckAsync()
    {
        await round.RetryAsync(ApiRequest.Put(_key, "last"));
        await round.UntilAsync(IsReplicatedAsync, $"dc2 replicates {_key}");
        await round.RetryAsync(ApiRequest.Put($"{_key}?dc=dc2", "local"));
        await round.UntilAsync(IsReplicatedAsync, $"dc2 reverts a local write to {_key}", RepairSeconds);
    }

    private async Task<bool> IsReplicatedAsync()
    {
        ApiResponse source = await round.RetryAsync(ApiRequest.Get($"{_key}?raw&consistent"));
        ApiResponse copy = await round.Api.SendAsync(round.Deployment.Secondary, ApiRequest.Get($"{_key}?raw&dc=dc2"));
        return copy.IsOk && copy.Text == source.Text;
    }
}
