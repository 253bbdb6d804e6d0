using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/operator/usage</c> and <c>/v1/internal/ui/catalog-overview</c>: counts of the catalog's contents.</summary>
internal sealed class UsageEndpoint(RpcServices services)
{
    public void Map(RouteTable routes)
    {
        routes.Read(
            "/v1/operator/usage", services.Fetch(UsageMethods.Usage), ReadStyle.Discovery,
            traits: new() { BlockedWith = [] },
            parse: static (exchange, request) =>
            {
                request.Global = exchange.Query.Has("global");
                return true;
            },
            render: static (response, request, usage) =>
                response.JsonAsync((usage, response.Meta, request.ConsistencyLevel()), WriteUsage));
        routes.Read(
            "/v1/internal/ui/catalog-overview", services.Fetch(UsageMethods.CatalogOverview), ReadStyle.Ui,
            traits: new() { BlockedWith = ["/v1/internal/ui/services", "/v1/internal/ui/nodes"] },
            render: static (response, _, summary) => response.JsonAsync(summary, RecordJson.Write));
    }

    private static void WriteUsage(Utf8JsonWriter writer, (UsageReport Report, QueryMeta Meta, string Consistency) result)
    {
        writer.WriteStartObject();
        writer.WriteStartObject("Usage"u8);
        foreach ((string datacenter, ServiceUsage usage) in result.Report.Usage ?? SortedMap<ServiceUsage>.Empty)
        {
            writer.WritePropertyName(datacenter);
            RecordJson.Write(writer, usage);
        }

        writer.WriteEndObject();
        QueryMetaJson.Write(writer, result.Meta, result.Consistency);
        writer.WriteEndObject();
    }
}
