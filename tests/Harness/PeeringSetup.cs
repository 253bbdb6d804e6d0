using System.Text.Json;

namespace Consul.Fast.Tests.Harness;

/// <summary>Peers two clusters through their HTTP APIs.</summary>
internal static class PeeringSetup
{
    /// <summary>Retries, because on a loaded machine a new acceptor needs seconds for its CA and its first certificate.</summary>
    /// <param name="query">The query string of both requests, with its question mark.</param>
    public static async Task EstablishAsync(Api acceptor, string acceptorName, Api dialer, string dialerName, string query = "")
    {
        AgentResponse last = null!;
        await Until.True(async () => await PostAsync(acceptor, "token", new { PeerName = dialerName }) == 200, () => $"a token: {last.Text}");
        var request = new { PeerName = acceptorName, PeeringToken = last.Json.GetProperty("PeeringToken").GetString() };
        await Until.True(async () => await PostAsync(dialer, "establish", request) != 503, () => $"the acceptor: {last.Text}");
        last.Expect(200);

        async Task<int> PostAsync(Api api, string action, object body) =>
            (last = await api.Post($"/v1/peering/{action}{query}", JsonSerializer.Serialize(body))).Status;
    }
}
