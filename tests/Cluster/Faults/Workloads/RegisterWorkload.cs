using System.Text.Json;
using Consul.Fast.Tests.Harness.History;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>Writes, deletes, compare-and-sets and consistent reads of a few keys must be linearizable.</summary>
internal sealed class RegisterWorkload(Round round) : Workload
{
    private const int Clients = 4;

    private readonly string[] _keys = [$"kv/{round.Name}/register-a", $"kv/{round.Name}/register-b"];
    private readonly Recorder _recorder = new();
    private int _lastValue;

    public override Task StartAsync()
    {
        foreach (int client in Enumerable.Range(1, Clients)) round.Repeat(0.4, random => OperateAsync(client, random));
        return Task.CompletedTask;
    }

    public override async Task CheckAsync()
    {
        // The final reads reveal an acknowledged write that was lost.
        foreach (string key in _keys)
            await round.UntilAsync(async () => await ReadAsync(client: 0, round.Leader, key) is not null, $"{key} can be read");
        if (round.DiscardsWrites) return;
        HistoryCheck check = Linearizability.Check(_recorder.Operations);
        Assert.True(check.Verdict == Verdict.Linearizable, $"the history is not linearizable: {check}");
    }

    private async Task OperateAsync(int client, Random random)
    {
        string key = random.Pick(_keys), value = $"{Interlocked.Increment(ref _lastValue)}";
        int choice = random.Next(10);
        if (choice < 3) await WriteAsync(random, _recorder.BeginWrite(client, key, value), ApiRequest.Put(key, value));
        else if (choice < 4) await WriteAsync(random, _recorder.BeginWrite(client, key, null), ApiRequest.Delete(key));
        else if (await ReadAsync(client, random.Pick(round.Deployment.Agents), key) is var (expected, index) && choice < 7)
        {
            Recorder.OpenOperation write = _recorder.BeginCompareAndSet(client, key, expected, value);
            await WriteAsync(random, write, ApiRequest.Put($"{key}?cas={index}", value));
        }
    }

    /// <summary>Any error leaves the outcome unknown.</summary>
    private async Task WriteAsync(Random random, Recorder.OpenOperation write, ApiRequest request)
    {
        ApiResponse response = await round.SendAsync(random, request);
        if (!response.IsOk) return;
        if (response.Json.GetBoolean()) write.Done();
        else write.Mismatched();
        ReportProgress();
    }

    private async Task<(string? Value, ulong Index)?> ReadAsync(int client, ClusterAgent agent, string key)
    {
        Recorder.OpenOperation read = _recorder.BeginRead(client, key);
        ApiResponse response = await round.Api.SendAsync(agent, ApiRequest.Get($"{key}?consistent"));
        if (response.Status is not (200 or 404)) return null;
        JsonElement? entry = response.IsOk ? response.Json[0] : null;
        string? value = entry is null ? null : ApiResponse.DecodeValue(entry.Value);
        read.Returned(value);
        return (value, entry?.GetProperty("ModifyIndex").GetUInt64() ?? 0);
    }
}
