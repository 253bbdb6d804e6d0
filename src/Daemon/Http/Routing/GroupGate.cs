using Consul.Fast.Daemon.Cache.Groups;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>Diverts the requests of one route that name a datacenter group. Thread safe.</summary>
/// <param name="groupHandler">Serves them; null if the route rejects them.</param>
internal sealed class GroupGate(DatacenterGroups groups, HttpHandler? groupHandler)
{
    private const string Rejection = "is a datacenter group, but";

    private DatacenterGroups Groups => groups;

    public static bool IsRejection(string error) => error.Contains(Rejection, StringComparison.Ordinal);

    /// <summary>Allocates nothing on an agent without groups.</summary>
    public bool Matches(HttpExchange exchange) => !groups.IsEmpty && groups.IsConfigured(exchange.Datacenter());

    /// <param name="datacenterHandler">Serves the request if a datacenter has the group's name.</param>
    public async ValueTask HandleAsync(HttpExchange exchange, HttpHandler datacenterHandler)
    {
        RpcResult<ResolvedGroup?> resolved = await groups.ResolveAsync(exchange.Datacenter());
        if (resolved.Error is { } error) exchange.Error(error);
        else if (resolved.Value is null) await datacenterHandler(exchange);
        else if (groupHandler is not null) await groupHandler(exchange);
        else Reject(exchange, exchange.Datacenter(), "this endpoint");
    }

    /// <summary>Rejects a write whose body names a group. Returns true if the error response has been set.</summary>
    public static async ValueTask<bool> RejectsBodyAsync(HttpExchange exchange, string datacenter)
    {
        if (exchange.Route?.GroupGate is not { } gate || (await gate.Groups.ResolveAsync(datacenter)).Value is null) return false;
        Reject(exchange, datacenter, "this endpoint");
        return true;
    }

    /// <param name="feature">What the request uses, although a group does not support it.</param>
    public static void Reject(HttpExchange exchange, string group, string feature) =>
        exchange.BadRequest($"{GoText.Quote(group)} {Rejection} {feature} needs a single datacenter");
}
