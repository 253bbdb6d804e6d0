using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/operator/usage</c> and <c>/v1/internal/ui/catalog-overview</c>: counts of the catalog's contents.</summary>
internal sealed class UsageEndpoint(RpcServices services)
{
    public void Map(RouteTable routes)
    {
        routes.Read(
            "/v1/operator/usage", services.Fetch(UsageMethods.Usage), ReadStyle.Discovery,
            parse: static (exchange, request) =>
            {
                request.Global = exchange.Query.Has("global");
                return true;
            },
            render: static (response, _, usage) => response.JsonAsync(usage, RecordJson.Write));
        routes.Read(
            "/v1/internal/ui/catalog-overview", services.Fetch(UsageMethods.CatalogOverview), ReadStyle.Ui,
            render: static (response, _, summary) => response.JsonAsync(summary, RecordJson.Write));
    }
}
