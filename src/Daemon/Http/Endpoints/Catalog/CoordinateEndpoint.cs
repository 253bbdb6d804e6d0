using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/coordinate/</c>.</summary>
/// <param name="isDisabled">Returns whether coordinates are disabled on this agent.</param>
internal sealed class CoordinateEndpoint(RpcServices services, Func<bool> isDisabled)
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<Coordinate>> s_writeList =
        JsonLists.Writer<Coordinate>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        var nodes = ReadRoute.Create(
            services.Fetch(CoordinateMethods.ListNodes), ReadStyle.Global,
            render: static (response, _, found) => response.JsonAsync(ForSegment(response.Query, found), s_writeList));
        var node = ReadRoute.Create(
            services.Fetch(CoordinateMethods.Node), ReadStyle.Global,
            parse: static (exchange, request) =>
            {
                request.Node = exchange.Argument;
                return true;
            },
            render: static (response, _, found) =>
                response.JsonOrNotFoundAsync(ForSegment(response.Query, found) is { Count: > 0 } some ? some : null, s_writeList));
        routes.Add("/v1/coordinate/datacenters", "GET", IfEnabled(DatacentersAsync));
        routes.Add("/v1/coordinate/nodes", "GET", IfEnabled(nodes.HandleAsync));
        routes.Add("/v1/coordinate/node/", "GET", IfEnabled(node.HandleAsync), new() { Argument = PathArgument.Node });
        routes.Add("/v1/coordinate/update", "PUT", IfEnabled(UpdateAsync), new() { BodyPermission = [AccessResource.Node] });
    }

    private async ValueTask DatacentersAsync(HttpExchange exchange) => exchange.Respond(
        await services.CallAsync(CoordinateMethods.ListDatacenters, default), JsonLists.Writer<DatacenterMap>(RecordJson.Write));

    /// <summary>Updates a coordinate. A datacenter in the query string takes precedence over one in the body.</summary>
    private async ValueTask UpdateAsync(HttpExchange exchange)
    {
        if (!CoordinateInput.TryRead(await exchange.ReadBodyAsync(), out CoordinateUpdateRequest request, out string problem))
        {
            exchange.Text(StatusCodes.Status400BadRequest, "Request decode failed: " + problem);
            return;
        }

        string datacenter = exchange.Datacenter() is { Length: > 0 } requested ? requested : request.Datacenter;
        RpcResult<bool> result = await services.CallAsync(CoordinateMethods.Update, request with
        {
            Datacenter = datacenter.Length == 0 ? exchange.Options.Datacenter : datacenter,
            Token = exchange.Token(),
        });
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Empty();
    }

    private HttpHandler IfEnabled(HttpHandler handler) => exchange =>
    {
        if (!isDisabled()) return handler(exchange);
        exchange.Text(StatusCodes.Status401Unauthorized, "Coordinate support disabled");
        return default;
    };

    /// <summary>Returns the coordinates in the requested segment, or all of them if no segment is given.</summary>
    private static IReadOnlyList<Coordinate> ForSegment(QueryParameters query, IReadOnlyList<Coordinate> found) =>
        query.Get("segment") is { } segment ? [.. found.Where(each => each.Segment == segment)] : found;
}
