namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>Sends writes that need state level 2, but must not raise the level because they fail or are anonymous.</summary>
internal sealed class StateLevelWorkload(Round round) : Workload
{
    private readonly string _key = $"kv/{round.Name}/never-written";
    private int _lastNumber;

    public override async Task StartAsync()
    {
        // A prepared query without a name needs no permission, but must be bound to a session.
        string id = $"{(await round.RetryAsync(ApiRequest.CreateSession(round.Name))).Json.GetProperty("ID")}";
        ApiRequest query = ApiRequest.PutJson("query", new { Session = id, Service = new { Service = "web" } });
        round.Repeat(1, async random =>
        {
            await SendAsync(random, "a failed compare-and-set", ApiRequest.Put($"{_key}?cas=1&ttl=10s", "value"));
            await SendAsync(random, "an anonymous write", query with
            {
                Method = HttpMethod.Post,
                Token = null,
                Header = ("Idempotency-Key", $"{round.Name}-{++_lastNumber}"),
            });
        });
    }

    public override Task CheckAsync() => round.UntilAsync(
        async () => (await round.Api.SendAsync(round.Leader, ApiRequest.Get($"{_key}?consistent"))).Status == 404, $"{_key} is absent");

    private async Task SendAsync(Random random, string what, ApiRequest request)
    {
        ApiResponse response = await round.SendAsync(random, request);
        if (!response.IsOk) return;
        ReportProgress();
        // The operator's raise counts from its first attempt. ReplicaCheck catches a raise that no response reports.
        if (round.Deployment.Level == 0 && response.Headers!.TryGetValues("X-Consul-Warning", out IEnumerable<string>? warnings))
            Assert.False(warnings.Any(text => text.Contains("was raised", StringComparison.Ordinal)), $"{what} raised the state level");
    }
}
