using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Access;
using Consul.Fast.Daemon.Calls;
using Consul.Fast.Daemon.Calls.Methods;
using Consul.Fast.Daemon.Http.Ui;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/internal/ui/</c>: what the web interface shows, summed up by the agent.</summary>
/// <param name="services">Where it is read.</param>
/// <param name="memory">Bounds the answers that are kept.</param>
/// <param name="history">Null when no interface is served.</param>
/// <param name="rights">Whose token may read what this agent has seen.</param>
internal sealed class InternalUiEndpoint(RpcServices services, AnswerMemory memory, AgentHistory? history, AgentRights rights)
{
    private const int DefaultKeys = 1000;
    private const int MostKeys = 10_000;

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<NodeInfo>> s_writeNodes =
        ReadAnswers.ListWriter<NodeInfo>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<NodeSummary>> s_writeSummaries =
        ReadAnswers.ListWriter<NodeSummary>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<HistorySample>> s_writeHistory =
        ReadAnswers.ListWriter<HistorySample>(RecordJson.Write);

    private readonly ServiceAnswers<ServiceSummary> _services = new(
        memory, ServiceSummaries.Of, static service => service.Name, RecordJson.Write);

    private readonly ServiceAnswers<ServiceBrief> _briefs = new(
        memory, static (instances, _) => ServiceSummaries.InBrief(instances), static service => service.Name, RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/internal/ui/services", "GET", ServicesAsync);
        routes.Add("/v1/internal/ui/nodes", "GET", NodesAsync);
        routes.Add("/v1/internal/ui/node/", "GET", NodeAsync);
        routes.Add("/v1/internal/ui/keys", "GET", KeysAsync);
        routes.Add("/v1/internal/ui/history", "GET", rights.Reads(AccessResource.Agent, History));
    }

    private async ValueTask ServicesAsync(HttpExchange exchange)
    {
        var request = new ServiceDumpRequest();
        if (!ReadAnswers.TryPrepare(exchange, request)) return;
        RpcResult<IndexedNodesWithGateways> result = await exchange.ReadOrStaleAsync(services, InternalMethods.ServiceDump, request);
        if (!exchange.Succeeds(result)) return;
        IReadOnlyList<CheckServiceNode> instances = result.Value.Nodes ?? [];
        if (exchange.Query.Has("summary")) await _briefs.SendAsync(exchange, request, instances, links: []);
        else await _services.SendAsync(exchange, request, instances, result.Value.Gateways ?? []);
    }

    private async ValueTask NodesAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request)) return;
        RpcResult<IReadOnlyList<NodeInfo>> result = await exchange.ReadOrStaleAsync(services, InternalMethods.NodeDump, request);
        if (!exchange.Succeeds(result)) return;
        if (exchange.Query.Has("summary")) await exchange.JsonListAsync<NodeSummary>([.. result.Value.Select(SumUp)], s_writeSummaries);
        else await exchange.JsonListAsync(result.Value, s_writeNodes);
    }

    private async ValueTask NodeAsync(HttpExchange exchange)
    {
        var request = new NodeSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, "Missing node name")) return;
        request.Node = exchange.Argument;
        RpcResult<NodeInfo?> result = await exchange.ReadOrStaleAsync(services, InternalMethods.NodeInfo, request);
        if (!exchange.Succeeds(result)) return;
        if (result.Value is { } node) exchange.Json(node, RecordJson.Write);
        else exchange.Empty(StatusCodes.Status404NotFound);
    }

    private async ValueTask KeysAsync(HttpExchange exchange)
    {
        QueryParameters query = exchange.Query;
        var request = new KeyPageRequest
        {
            Prefix = Bytes(query.Get("prefix")),
            Separator = Bytes(query.Get("separator")),
            After = Bytes(query.Get("after")),
            Contains = Bytes(query.Get("contains")),
            InValues = query.Get("in") == "values",
            Limit = DefaultKeys,
        };
        if (!ReadAnswers.TryPrepare(exchange, request)) return;
        if (query.Get("limit") is { } limit)
        {
            if (!int.TryParse(limit, NumberStyles.None, CultureInfo.InvariantCulture, out int most) || most is 0 or > MostKeys)
            {
                exchange.BadRequest($"limit must be a number from 1 to {MostKeys}");
                return;
            }

            request.Limit = most;
        }

        if (!request.After.IsEmpty && !request.After.Span.StartsWith(request.Prefix.Span))
        {
            exchange.BadRequest("after must be a key with the prefix");
            return;
        }

        RpcResult<KeyPage> result = await exchange.ReadOrStaleAsync(services, InternalMethods.KeyPage, request);
        // Servers of Consul do not know the call, no more than their agents do.
        bool isUnknown = result.Error?.Contains("rpc: can't find method", StringComparison.Ordinal) == true;
        if (isUnknown) exchange.Empty(StatusCodes.Status404NotFound);
        else if (exchange.Succeeds(result)) exchange.Json(result.Value, WriteKeys);
    }

    private ValueTask History(HttpExchange exchange)
    {
        if (history is null) exchange.NotFound("The web interface is not enabled");
        else exchange.Json(history.Samples, s_writeHistory);
        return default;
    }

    private static NodeSummary SumUp(NodeInfo info)
    {
        CheckCounts checks = CheckCounts.Of(info.Checks);
        return new NodeSummary(info.Node, info.Services.Count, checks.Passing, checks.Warning, checks.Critical);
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
