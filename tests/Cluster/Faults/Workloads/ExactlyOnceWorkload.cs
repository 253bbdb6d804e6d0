using System.Collections.Concurrent;
using Consul.Fast.Cluster.Tests.Faults.Injectors;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// Creates sessions with unique names, so that a write that is applied twice leaves two. Agents retry some writes themselves; from state
/// level 2, clients also retry with an idempotency key.
/// </summary>
internal sealed class ExactlyOnceWorkload(Round round) : Workload
{
    private readonly ConcurrentDictionary<string, string> _acknowledgedIds = new();
    private int _lastNumber;

    public override Task StartAsync()
    {
        round.Repeat(1, random => CreateOnceAsync(random.Pick(round.Deployment.Agents)));
        // A write must be the first request on a link that was cut, or the agent has already left that server.
        if (round.Injects<CutClientLinks>())
        {
            foreach (ClusterAgent client in round.Deployment.Clients) round.Repeat(0.3, _ => CreateOnceAsync(client));
        }

        if (round.InitialLevel >= 2) round.Repeat(1, CreateWithRetriesAsync);
        return Task.CompletedTask;
    }

    public override async Task CheckAsync()
    {
        ILookup<string, string> idsByName = (await round.RetryAsync(ApiRequest.Get("session/list?consistent"))).Json.EnumerateArray()
            .ToLookup(session => $"{session.GetProperty("Name")}", session => $"{session.GetProperty("ID")}");
        foreach (IGrouping<string, string> ids in idsByName) Assert.True(ids.Count() == 1, $"{ids.Key} was created {ids.Count()} times");
        if (round.DiscardsWrites) return;
        foreach ((string name, string id) in _acknowledgedIds)
            Assert.True(idsByName[name].Contains(id), $"{name} was acknowledged as {id}, but does not exist");
    }

    private static string ReadId(ApiResponse response) => $"{response.Json.GetProperty("ID")}";

    private (string Name, ApiRequest Request) CreateRequest()
    {
        string name = $"{round.Name}-session-{Interlocked.Increment(ref _lastNumber)}";
        return (name, ApiRequest.CreateSession(name));
    }

    private async Task CreateOnceAsync(ClusterAgent agent)
    {
        (string name, ApiRequest request) = CreateRequest();
        ApiResponse response = await round.Api.SendAsync(agent, request with { Timeout = TimeSpan.FromSeconds(30) });
        if (!response.IsOk) return;
        _acknowledgedIds[name] = ReadId(response);
        ReportProgress();
    }

    private async Task CreateWithRetriesAsync(Random random)
    {
        (string name, ApiRequest request) = CreateRequest();
        // The short timeout makes attempts overlap.
        request = request with { Header = ("Idempotency-Key", name), Timeout = TimeSpan.FromSeconds(2) };
        string id = _acknowledgedIds[name] = ReadId(await RetryAsync(random, request));
        ApiResponse replay = await RetryAsync(random, request);
        if (round.DiscardsWrites) return;
        Assert.True(ReadId(replay) == id, $"the retry of {name} returned {ReadId(replay)} instead of {id}");
        Assert.True(replay.Headers!.Contains("Idempotent-Replayed"), $"the retry of {name} is not marked as replayed");
        ApiResponse renewal = await round.SendAsync(random, ApiRequest.Put($"session/renew/{id}") with { Header = request.Header });
        Assert.True(renewal.Status != 400, $"a renewal with an idempotency key was rejected: {renewal}");
    }

    private async Task<ApiResponse> RetryAsync(Random random, ApiRequest request)
    {
        ApiResponse? response = null;
        await round.UntilAsync(async () => (response = await round.SendAsync(random, request)).IsOk, $"{request} succeeds");
        return response!;
    }
}
