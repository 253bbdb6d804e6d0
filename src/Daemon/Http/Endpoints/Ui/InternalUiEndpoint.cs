using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Http.Ui;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/internal/ui/</c>: data for the web UI, summarized by the agent.</summary>
/// <param name="services">The RPC services that supply the data.</param>
/// <param name="history">Null if the web UI is disabled.</param>
/// <param name="authorization">Authorizes access to the agent's own history.</param>
internal sealed class InternalUiEndpoint(RpcServices services, AgentHistory? history, AgentAuthorization authorization, TimeProvider time)
{
    private const int DefaultKeys = 1000;
    private const int MostKeys = 10_000;

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceSummary>> s_writeServices =
        JsonLists.Writer<ServiceSummary>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceBrief>> s_writeBriefs =
        JsonLists.Writer<ServiceBrief>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<NodeInfo>> s_writeNodes =
        JsonLists.Writer<NodeInfo>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<NodeSummary>> s_writeSummaries =
        JsonLists.Writer<NodeSummary>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<HistorySample>> s_writeHistory =
        JsonLists.Writer<HistorySample>(RecordJson.Write);

    /// <summary>If the servers lack the RPC, the response is a 404, as from a Consul agent.</summary>
    private static readonly ReadStyle s_keysStyle = ReadStyle.Ui with
    {
        RenderError = static (response, error) =>
            RpcErrors.IsUnknownMethod(error) ? response.NotFoundAsync() : response.WithMeta().ErrorAsync(error),
    };

    public void Map(RouteTable routes)
    {
        SummaryRead<ServiceDumpRequest, IndexedNodesWithGateways> serviceList =
            new(services, time, InternalMethods.ServiceDump, RenderServicesAsync);
        routes.Add(
            "/v1/internal/ui/services", "GET", serviceList.CreateHandler(InternalMethods.ServiceSummaries, InternalMethods.ServiceBriefs));
        SummaryRead<DcSpecificRequest, IndexedNodeDump> nodeList = new(services, time, InternalMethods.NodeDump, RenderNodesAsync);
        routes.Add("/v1/internal/ui/nodes", "GET", nodeList.CreateHandler(full: null, InternalMethods.NodeSummaries));
        routes.Read(
            "/v1/internal/ui/node/", services.FetchOrStale(InternalMethods.NodeInfo), ReadStyle.PeeredUi,
            traits: new() { Argument = PathArgument.Node },
            parse: DiscoveryParameters.ParseNode,
            render: static (response, _, node) => node is null ? response.NotFoundAsync() : response.JsonAsync(node, RecordJson.Write));
        routes.Read(
            "/v1/internal/ui/exported-services", services.FetchOrStale(MeshViewMethods.ExportedServicesForPeer), ReadStyle.PeeredUi,
            traits: new() { BlockedWith = ["/v1/internal/ui/services"] },
            render: RenderExportsAsync);
        routes.Read(
            "/v1/internal/ui/keys", services.FetchOrStale(InternalMethods.KeyPage), s_keysStyle,
            traits: new() { BlockedWith = ["/v1/kv/"], ArgumentParameter = "prefix" },
            parse: ParseKeyPage,
            render: static (response, _, page) => response.JsonAsync(page, WriteKeys));
        routes.Add(
            "/v1/internal/ui/history", "GET", authorization.Reads(AccessResource.Agent, History),
            new() { BlockedWith = ["/v1/agent/metrics"] });
        routes.Add(
            "/v1/internal/ui/outages", "GET", authorization.WithAuthorizer(OutagesAsync),
            new() { BlockedWith = ["/v1/internal/ui/services", "/v1/internal/ui/nodes"] });
    }

    private static async ValueTask RenderServicesAsync(ReadResponse response, ServiceDumpRequest request, IndexedNodesWithGateways dump)
    {
        if ((dump.Nodes?.Count ?? 0) + (dump.ImportedNodes?.Count ?? 0) >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        await (response.Query.Has("summary")
            ? response.JsonAsync([.. ServiceSummaries.SummarizeBriefly(dump.GetInstances(request.PeerName))], s_writeBriefs)
            : response.JsonAsync([.. ServiceSummaries.Summarize(dump)], s_writeServices));
    }

    private static async ValueTask RenderNodesAsync(ReadResponse response, DcSpecificRequest request, IndexedNodeDump dump)
    {
        IReadOnlyList<NodeInfo> nodes = dump.ImportedDump is { Count: > 0 } imported ? [.. dump.Dump ?? [], .. imported] : dump.Dump ?? [];
        if (nodes.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        await (response.Query.Has("summary")
            ? response.JsonListAsync([.. dump.GetNodes(request.PeerName).Select(NodeSummary.Create)], s_writeSummaries)
            : response.JsonListAsync(nodes, s_writeNodes));
    }

    /// <summary>As in Consul, the summary of an exported service has only its name and datacenter.</summary>
    private static ValueTask RenderExportsAsync(ReadResponse response, DcSpecificRequest request, IReadOnlyList<ServiceName> exported)
    {
        var empty = new ServiceSummary
        {
            Datacenter = request.Datacenter.Length == 0 ? response.Options.Datacenter : request.Datacenter,
            ConnectedWithProxy = false,
            ConnectedWithGateway = false,
        };
        return response.JsonListAsync([.. exported.Select(service => empty with { Name = service.Name })], s_writeServices);
    }

    private static bool ParseKeyPage(HttpExchange exchange, KeyPageRequest request)
    {
        QueryParameters query = exchange.Query;
        request.Prefix = Bytes(query.Get("prefix"));
        request.Separator = Bytes(query.Get("separator"));
        request.After = Bytes(query.Get("after"));
        request.Contains = Bytes(query.Get("contains"));
        request.InValues = query.Get("in") == "values";
        int limit = DefaultKeys;
        if (query.Get("limit") is { } text
            && (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out limit) || limit is 0 or > MostKeys))
        {
            exchange.BadRequest($"limit must be a number from 1 to {MostKeys}");
            return false;
        }

        request.Limit = limit;
        if (request.After.IsEmpty || request.After.Span.StartsWith(request.Prefix.Span)) return true;
        exchange.BadRequest("after must be a key with the prefix");
        return false;
    }

    private ValueTask History(HttpExchange exchange)
    {
        if (history is null) exchange.NotFound("The web UI is not enabled");
        else exchange.Json(history.Samples, s_writeHistory);
        return default;
    }

    private async ValueTask OutagesAsync(HttpExchange exchange, Authorizer authorizer)
    {
        if (history is null)
        {
            exchange.NotFound("The web UI is not enabled");
            return;
        }

        // The report scans the failing services if the catalog has changed.
        await ConnectionThread.LeaveAsync();
        exchange.Json(history.Outages.Report(authorizer, exchange.Query.Get("service"), exchange.Query.Get("node")), RecordJson.Write);
    }

    private static void WriteKeys(Utf8JsonWriter writer, KeyPage page)
    {
        writer.WriteStartObject();
        writer.WriteStartArray("Keys"u8);
        foreach (ReadOnlyMemory<byte> key in page.Keys ?? []) writer.WriteStringValue(key.Span);
        writer.WriteEndArray();
        if (page.Next.IsEmpty) writer.WriteNull("Next"u8);
        else writer.WriteString("Next"u8, page.Next.Span);
        writer.WriteEndObject();
    }

    private static byte[] Bytes(string? text) => Encoding.UTF8.GetBytes(text ?? "");
}
