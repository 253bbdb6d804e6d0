using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Text;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Unsupported endpoints from newer Consul APIs. The errors name the feature and what to use instead.</summary>
internal static class UnsupportedEndpoint
{
    public static void Map(RouteTable routes) => routes.Add("/api/", "", RejectResource, new() { BlockedWith = [] });

    private static ValueTask RejectResource(HttpExchange exchange)
    {
        exchange.Text(StatusCodes.Status404NotFound, Unsupported.OtherCatalog);
        return default;
    }
}
