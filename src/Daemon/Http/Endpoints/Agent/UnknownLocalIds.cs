using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Responds 404 to a request whose path names a local service or check that does not exist, if
/// <see cref="ApiVersion.ReportsUnknownLocalIds"/>. The methods return true if they have set the response.
/// </summary>
internal static class UnknownLocalIds
{
    public static ValueTask<bool> RejectsUnknownServiceAsync(this HttpExchange exchange, LocalAgent agent) =>
        Rejects(exchange, agent, "service", static (agent, id) => agent.State.ServiceExists(id));

    public static ValueTask<bool> RejectsUnknownCheckAsync(this HttpExchange exchange, LocalAgent agent) =>
        Rejects(exchange, agent, "check", static (agent, id) => agent.State.Check(id) is not null);

    public static string Describe(string kind, string id) =>
        $"Unknown {kind} ID {GoText.Quote(id)}. Ensure that the {kind} ID is passed, not the {kind} name.";

    private static ValueTask<bool> Rejects(HttpExchange exchange, LocalAgent agent, string kind, Func<LocalAgent, string, bool> exists) =>
        exchange.Options.ApiVersion.ReportsUnknownLocalIds && !exists(agent, exchange.Argument)
            ? ConfirmAsync(exchange, agent, kind, exists) : new(false);

    /// <summary>Checks again on the agent's change queue, because a reload briefly removes all registrations.</summary>
    private static async ValueTask<bool> ConfirmAsync(
        HttpExchange exchange, LocalAgent agent, string kind, Func<LocalAgent, string, bool> exists)
    {
        string id = exchange.Argument;
        if (await agent.Changes.RunAsync(() => exists(agent, id))) return false;
        exchange.NotFound(Describe(kind, id));
        return true;
    }
}
