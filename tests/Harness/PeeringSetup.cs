using System.Text.Json;

namespace Consul.Fast.Tests.Harness;

/// <summary>Peers two clusters through their HTTP APIs.</summary>
internal static class PeeringSetup
{
    /// <summary>Retries, because on a loaded machine a new acceptor needs seconds for its CA and its first certificate.</summary>
    /// <param name="query">The query string of both requests, with its question mark.</param>
    public static Task EstablishAsync(Api acceptor, string acceptorName, Api dialer, string dialerName, string query = "")
    {
        AgentResponse? last = null;
        return Until.True(
            async () =>
            {
                last = await acceptor.Post($"/v1/peering/token{query}", JsonSerializer.Serialize(new { PeerName = dialerName }));
                if (last.Status != 200) return false;
                var request = new { PeerName = acceptorName, PeeringToken = last.Json.GetProperty("PeeringToken").GetString() };
                last = await dialer.Post($"/v1/peering/establish{query}", JsonSerializer.Serialize(request));
                return last.Status == 200;
            },
            () => $"the peering: {last?.Text}");
    }
}
