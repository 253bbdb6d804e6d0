using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>Checks after each round that all servers converge on the same state, at the level that the operator chose.</summary>
internal static class ReplicaCheck
{
    private const string Keys = "kv/?recurse&stale";

    private static readonly string[] s_listings =
    [
        Keys, "session/list?stale", "catalog/nodes?stale", $"catalog/node/{Deployment.ExternalNode}?stale",
        "health/state/any?stale", "acl/tokens?stale", "acl/policies?stale", "query?stale", "connect/ca/roots?stale",
        "config/api-gateway?stale", "config/bound-api-gateway?stale", "config/http-route?stale",
    ];

    public static async Task RunAsync(Round round)
    {
        foreach (string listing in s_listings)
            await round.UntilAsync(() => AreEqualAsync(round, listing), $"all servers return the same {listing}");

        JsonElement raft = (await round.RetryAsync(ApiRequest.Get("operator/raft/configuration"))).Json;
        int level = raft.TryGetProperty("StateLevel", out JsonElement field) ? field.GetInt32() : 0;
        Assert.True(level == round.Deployment.Level, $"the state level is {level}, but the operator chose {round.Deployment.Level}");
    }

    private static async Task<bool> AreEqualAsync(Round round, string listing)
    {
        ApiResponse[] responses =
            await Task.WhenAll(round.Deployment.Servers.Select(server => round.Api.SendAsync(server, ApiRequest.Get(listing))));
        // A first round can end with all of its keys deleted. Each workload checks that its own keys are not lost.
        if (listing == Keys && responses.All(static response => response.Status == 404)) return true;
        return responses.All(response => response.IsOk && response.Body.AsSpan().SequenceEqual(responses[0].Body));
    }
}
