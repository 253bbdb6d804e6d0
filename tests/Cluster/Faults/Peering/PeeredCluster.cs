using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults.Peering;

/// <summary>One of the two peered clusters, for one round.</summary>
/// <param name="Name">Part of the names of its services.</param>
/// <param name="Agents">The agents that receive requests.</param>
internal sealed record PeeredCluster(Round Round, string Name, ClusterAgent[] Servers, ClusterAgent[] Agents)
{
    public static ApiRequest Post(string path, object body) => new(HttpMethod.Post, path, JsonSerializer.SerializeToUtf8Bytes(body));

    public Task<ApiResponse> SendAsync(Random random, ApiRequest request) => Round.Api.SendAsync(random.Pick(Agents), request);

    /// <summary>Repeats a request through each agent in turn, until it succeeds.</summary>
    public async Task<ApiResponse> RetryAsync(ApiRequest request)
    {
        ApiResponse? response = null;
        int next = 0;
        await Round.UntilAsync(
            async () => (response = await Round.Api.SendAsync(Agents[next++ % Agents.Length], request)).IsOk,
            $"{request} succeeds in {Name}");
        return response!;
    }

    /// <summary>Returns the leader's current result.</summary>
    public async Task<JsonElement> ReadAsync(string path) => (await RetryAsync(ApiRequest.Get($"{path}?consistent"))).Json;
}
