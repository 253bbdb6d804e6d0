namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>A key with a TTL never expires early, and expires eventually.</summary>
internal sealed class TtlWorkload(Round round) : Workload
{
    private readonly string _prefix = $"kv/{round.Name}/ttl/";

    /// <summary>The earliest time at which each acknowledged key may be gone.</summary>
    private readonly Dictionary<string, TimeSpan> _deadlines = [];
    private int _lastNumber;

    public override Task StartAsync()
    {
        round.Repeat(0.5, WriteAndPollAsync);
        return Task.CompletedTask;
    }

    public override Task CheckAsync() => round.UntilAsync(
        async () => (await round.Api.SendAsync(round.Leader, ApiRequest.Get($"{_prefix}?keys&consistent"))).Status == 404,
        "all keys with a TTL expire");

    private async Task WriteAndPollAsync(Random random)
    {
        if (round.AreTtlWritesPaused) return;
        (string name, int ttl) = ($"{++_lastNumber}", random.Next(1, 5));
        TimeSpan deadline = round.History.Now + TimeSpan.FromSeconds(ttl);
        if ((await round.SendAsync(random, ApiRequest.Put($"{_prefix}{name}?ttl={ttl}s", "alive"))).IsOk) _deadlines[name] = deadline;

        ApiResponse listing = await round.SendAsync(random, ApiRequest.Get($"{_prefix}?keys&consistent"));
        if (listing.Status is not (200 or 404)) return;
        IEnumerable<string> present = listing.IsOk ? listing.Json.EnumerateArray().Select(key => $"{key}".Split('/')[^1]) : [];
        foreach (string expired in _deadlines.Keys.Except(present).ToArray())
        {
            TimeSpan early = _deadlines[expired] - round.History.Now;
            Assert.True(early <= TimeSpan.Zero || round.DiscardsWrites, $"{_prefix}{expired} expired {early.TotalSeconds:F3} s early");
            _deadlines.Remove(expired);
            ReportProgress();
        }
    }
}
