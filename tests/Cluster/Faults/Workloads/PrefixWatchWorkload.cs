using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// Watches a prefix through the client agents, which assemble it from changes. Each transaction also writes a manifest of all other keys,
/// so a response shows by itself whether it is a state that the servers had.
/// </summary>
internal sealed class PrefixWatchWorkload(Round round) : Workload
{
    private const int Keys = 6;

    /// <summary>Makes the prefix large enough for an agent to hold it.</summary>
    private const int ManifestLength = 2048;

    private readonly string _prefix = $"{round.Name}/watched/", _manifest = $"{round.Name}/watched/manifest";
    private Watcher[] _watchers = [];
    private ulong _acknowledged;
    private int _lastNumber;

    private string ListPath => $"kv/{_prefix}?recurse";

    public override Task StartAsync()
    {
        ClusterAgent[] clients = round.Deployment.Clients;
        _watchers = [new(clients[0], ""), new(clients[0], ""), new(clients[1], "&stale"), new(clients[1], "&consistent")];
        round.Repeat(1.5, WriteAsync);
        foreach (Watcher watcher in _watchers) _ = round.Spawn(_ => WatchAsync(watcher));
        return Task.CompletedTask;
    }

    public override Task CheckAsync() => round.UntilAsync(
        async () => (await round.RetryAsync(ApiRequest.Get($"{ListPath}&consistent"))).Text is var expected
            && _watchers.All(watcher => watcher.Body == expected),
        $"all watchers of {_prefix} have its last contents");

    private static string Describe(Dictionary<string, string> values) => string.Join(
        ' ', values.OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(static pair => $"{pair.Key}={pair.Value}"));

    /// <summary>Checks a response against its manifest. Returns the other keys, and the manifest's index.</summary>
    private (Dictionary<string, string> Values, ulong Index) Parse(ApiResponse response)
    {
        if (!response.IsOk) return ([], 0);
        JsonElement[] entries = [.. response.Json.EnumerateArray()];
        string[] keys = [.. entries.Select(static entry => entry.GetProperty("Key").GetString()!)];
        Assert.Equal(keys.Order(StringComparer.Ordinal), keys);
        Assert.Equal(_manifest, keys[^1]);
        Dictionary<string, string> values = keys[..^1].Zip(entries.Select(ApiResponse.DecodeValue)).ToDictionary();
        Assert.Equal(ApiResponse.DecodeValue(entries[^1]).TrimEnd(), Describe(values));
        ulong index = entries[^1].GetProperty("ModifyIndex").GetUInt64();
        Assert.Equal(index, ulong.Parse(response.Headers!.GetValues("X-Consul-Index").Single(), CultureInfo.InvariantCulture));
        return (values, index);
    }

    private async Task WriteAsync(Random random)
    {
        ApiResponse current = await round.SendAsync(random, ApiRequest.Get($"{ListPath}&consistent"));
        if (current.Status is not (200 or 404)) return;
        (Dictionary<string, string> values, ulong index) = Parse(current);
        string deleted = $"{_prefix}{random.Next(Keys)}", written = $"{_prefix}{random.Next(Keys)}";
        values.Remove(deleted);
        values[written] = $"{++_lastNumber}";
        byte[] manifest = Encoding.UTF8.GetBytes(Describe(values).PadRight(ManifestLength));
        object[] operations =
        [
            new { KV = new { Verb = "cas", Key = _manifest, Value = manifest, Index = index } },
            new { KV = new { Verb = "delete", Key = deleted } },
            new { KV = new { Verb = "set", Key = written, Value = Encoding.UTF8.GetBytes(values[written]) } },
        ];
        ApiResponse response = await round.SendAsync(random, ApiRequest.PutJson("txn", operations));
        if (!response.IsOk || round.DiscardsWrites) return;
        Volatile.Write(ref _acknowledged, response.Json.GetProperty("Results")[0].GetProperty("KV").GetProperty("ModifyIndex").GetUInt64());
    }

    private async Task WatchAsync(Watcher watcher)
    {
        for (ulong index = 1; ;)
        {
            ulong acknowledged = Volatile.Read(ref _acknowledged);
            ApiRequest request = ApiRequest.Get($"{ListPath}&index={index}&wait=5s{watcher.Mode}");
            ApiResponse response = await round.Api.SendAsync(watcher.Agent, request);
            ulong next = Parse(response).Index;
            if (response.Status is 200 or 404 && watcher.Mode == "&consistent")
                Assert.True(next >= acknowledged, $"a consistent watcher got index {next} after write {acknowledged} was acknowledged");
            if (!response.IsOk)
            {
                await round.DelayAsync(1);
                continue;
            }

            if (next != index) ReportProgress();
            (index, watcher.Body) = (next, response.Text);
        }
    }

    private sealed record Watcher(ClusterAgent Agent, string Mode)
    {
        public string Body { get; set; } = "";
    }
}
