namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// Deletes a token during the faults, while streams and blocking queries use it. A server that has a later write has also
/// applied the deletion, so no cache or partition may deliver that write to the token.
/// </summary>
internal sealed class RevocationWorkload(Round round) : Workload
{
    private const string Secret = "after-revocation";

    private readonly string _key = $"kv/{round.Name}/secret", _accessor = Guid.NewGuid().ToString(), _token = Guid.NewGuid().ToString();
    private Task _revocation = Task.CompletedTask;
    private Task<bool>[] _openStreams = [];
    private volatile bool _isRevoked;
    private int _lastNumber, _deliveries;

    public override async Task StartAsync()
    {
        string rules = $$"""key_prefix "{{round.Name}}/" { policy = "read" }""";
        await round.RetryAsync(ApiRequest.PutJson("acl/policy", new { round.Name, Rules = rules }));
        await round.RetryAsync(
            ApiRequest.PutJson("acl/token", new { AccessorID = _accessor, SecretID = _token, Policies = new[] { new { round.Name } } }));
        round.Repeat(0.7, WriteAsync);
        foreach (string path in (string[])[$"stream/{_key}", $"stream/{_key}?stale", $"{_key}?changes", $"{_key}?changes&stale"])
            _ = round.Spawn(random => FollowAsync(random, CreateFeed(path)));
        round.Repeat(0.5, QueryAsync);
        ChangeFeed stream = CreateFeed($"stream/{_key}");
        _openStreams = [.. round.Deployment.Clients.Select(client => stream.ReadAsync(client, position: null, seconds: 600, Receive))];
        _ = round.Spawn(_ => Task.WhenAll(_openStreams));
        await round.UntilAsync(() => Volatile.Read(ref _deliveries) > 0, "the token reads the key before its revocation");
        _revocation = round.Spawn(RevokeAsync);
    }

    public override async Task CheckAsync()
    {
        await _revocation;
        if (round.DiscardsWrites) return;
        await round.RetryAsync(ApiRequest.Put(_key, Secret));
        await round.UntilAsync(() => _openStreams.All(stream => stream.IsCompleted), "the streams of the deleted token end");
        foreach (ClusterAgent agent in round.Deployment.Agents)
        {
            await round.UntilAsync(
                async () => (await round.Api.SendAsync(agent, ApiRequest.Get($"{_key}?stale") with { Token = _token })).Status == 403,
                $"{agent.Name} denies the deleted token");
        }
    }

    private ChangeFeed CreateFeed(string path) => new(round, ApiRequest.Get(path) with { Token = _token });

    private async Task RevokeAsync(Random random)
    {
        await round.FaultsStarted;
        await round.DelayAsync(random.Between(1, 8));
        await round.RetryAsync(ApiRequest.Delete($"acl/token/{_accessor}"));
        round.History.AddStep("token revoked");
        // A restore or a recovery may bring the token back.
        _isRevoked = !round.DiscardsWrites;
    }

    private async Task WriteAsync(Random random)
    {
        string value = $"{(_isRevoked ? Secret : "readable")}-{++_lastNumber}";
        if ((await round.SendAsync(random, ApiRequest.Put(_key, value) with { Timeout = TimeSpan.FromSeconds(2) })).IsOk) ReportProgress();
    }

    private async Task FollowAsync(Random random, ChangeFeed feed)
    {
        while (true)
        {
            await feed.ReadAsync(random.Pick(round.Deployment.Agents), position: null, random.Between(10, 30), Receive);
            await round.DelayAsync(random.Between(1, 3));
        }
    }

    /// <summary>Reads the key, and then waits for its next change.</summary>
    private async Task QueryAsync(Random random)
    {
        string query = $"{_key}?{random.Pick(["", "stale", "consistent"])}";
        for (int i = 0; i < 2; i++)
        {
            ApiResponse response = await round.SendAsync(random, ApiRequest.Get(query) with { Token = _token });
            if (!response.IsOk) return;
            Receive(query, ApiResponse.DecodeValue(response.Json[0]));
            query += $"&wait=5s&index={response.Json[0].GetProperty("ModifyIndex")}";
        }
    }

    private void Receive(FeedEvent received)
    {
        foreach (string value in received.Values.OfType<string>()) Receive($"a {received.Type} event", value);
    }

    private void Receive(string source, string value)
    {
        Assert.False(value.StartsWith(Secret, StringComparison.Ordinal), $"{source} delivered '{value}' to a deleted token");
        Interlocked.Increment(ref _deliveries);
    }
}
