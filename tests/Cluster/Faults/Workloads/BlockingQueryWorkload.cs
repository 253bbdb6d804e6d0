using Consul.Fast.Cluster.Tests.Faults.Injectors;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// Follows a key with blocking queries in the default mode, which followers serve from their own state. Whether a query returns
/// immediately, wakes or times out, its result must include every write that was acknowledged before the query was sent.
/// </summary>
internal sealed class BlockingQueryWorkload(Round round) : Workload
{
    private const int Clients = 3;

    private readonly string _key = $"{round.Name}/watched";

    /// <summary>In the default mode, a leader may serve reads until it learns that it was replaced.</summary>
    private readonly bool _allowsStaleResults =
        round.DiscardsWrites || round.Injects<PauseAgent>() || round.Injects<PauseLeader>() || round.Injects<ChurnLeaders>();

    /// <summary>The index of the last acknowledged write.</summary>
    private ulong _acknowledged;

    private ApiRequest Write => ApiRequest.PutJson("txn", new[] { new { KV = new { Verb = "set", Key = _key, Flags = round.History.Now.Ticks } } });

    public override async Task StartAsync()
    {
        Acknowledge(await round.RetryAsync(Write));
        round.Repeat(0.8, async random => Acknowledge(await round.SendAsync(random, Write)));
        for (int i = 0; i < Clients; i++) round.Repeat(0.5, QueryAsync);
    }

    /// <summary>A query that is parked on any server must be woken by the next write.</summary>
    public override async Task CheckAsync()
    {
        Acknowledge(await round.RetryAsync(Write));
        ulong index = _acknowledged;
        Task<ApiResponse>[] queries =
            [.. round.Deployment.Servers.Select(server => round.Api.SendAsync(server, ApiRequest.Get($"kv/{_key}?index={index}&wait=5m")))];
        await round.DelayAsync(0.5);
        await round.RetryAsync(Write);
        foreach (ApiResponse response in await Task.WhenAll(queries)) Assert.True(response.IsOk, $"a parked query returned {response}");
    }

    private void Acknowledge(ApiResponse write)
    {
        if (write.IsOk) Volatile.Write(ref _acknowledged, write.Json.GetProperty("Results")[0].GetProperty("KV").GetProperty("ModifyIndex").GetUInt64());
    }

    private async Task QueryAsync(Random random)
    {
        ulong least = Volatile.Read(ref _acknowledged);
        ApiRequest query = ApiRequest.Get($"kv/{_key}?index={random.Pick([1UL, least])}&wait={random.Pick(["1ms", "2s"])}");
        ApiResponse response = await round.SendAsync(random, query);
        if (response.Status is not (200 or 404)) return;
        ulong index = response.IsOk ? response.Json[0].GetProperty("ModifyIndex").GetUInt64() : 0;
        Assert.True(_allowsStaleResults || index >= least, $"{query} returned index {index} after the write at {least} was acknowledged");
        ReportProgress();
    }
}
