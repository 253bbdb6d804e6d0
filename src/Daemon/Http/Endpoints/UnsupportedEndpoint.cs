using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Text;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Unsupported endpoints from newer Consul APIs. The errors name the feature and what to use instead.</summary>
internal static class UnsupportedEndpoint
{
    public static void Map(RouteTable routes)
    {
        // Tools list peerings before doing anything else, so return an empty list instead of an error.
        routes.Add("/v1/peerings", "GET", static exchange =>
        {
            exchange.Json(0, static (writer, _) =>
            {
                writer.WriteStartArray();
                writer.WriteEndArray();
            });
            return default;
        }, new() { BlockedWith = [] });
        HttpHandler peering = static exchange => Reject(exchange, StatusCodes.Status500InternalServerError, Unsupported.PeeringCall);
        routes.Add("/v1/peering", "", peering, new() { BlockedWith = [] });
        routes.Add("/v1/peering/", "", peering, new() { BlockedWith = [] });
        routes.Add("/v1/exported-services", "", peering, new() { BlockedWith = [] });
        routes.Add(
            "/api/", "", static exchange => Reject(exchange, StatusCodes.Status404NotFound, Unsupported.OtherCatalog),
            new() { BlockedWith = [] });
    }

    private static ValueTask Reject(HttpExchange exchange, int status, string reason)
    {
        exchange.Text(status, reason);
        return default;
    }
}
