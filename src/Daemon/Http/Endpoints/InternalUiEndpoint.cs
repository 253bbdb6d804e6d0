using System.Collections.Concurrent;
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
using Consul.Fast.Daemon.Server.Summaries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/internal/ui/</c>: data for the web UI, summarized by the agent.</summary>
/// <param name="services">The RPC services that supply the data.</param>
/// <param name="history">Null if the web UI is disabled.</param>
/// <param name="rights">Authorizes access to the agent's own history.</param>
internal sealed class InternalUiEndpoint(RpcServices services, AgentHistory? history, AgentAuthorization rights)
{
    private const int DefaultKeys = 1000;
    private const int MostKeys = 10_000;
    private const long UnsummedMs = 10 * 60 * 1000;

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<NodeInfo>> s_writeNodes =
        ReadAnswers.ListWriter<NodeInfo>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<NodeSummary>> s_writeSummaries =
        ReadAnswers.ListWriter<NodeSummary>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<HistorySample>> s_writeHistory =
        ReadAnswers.ListWriter<HistorySample>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceSummary>> s_writeServices =
        ReadAnswers.ListWriter<ServiceSummary>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceBrief>> s_writeBriefs =
        ReadAnswers.ListWriter<ServiceBrief>(RecordJson.Write);

    /// <summary>
    /// Per datacenter, the time until which the summary RPCs are skipped. Servers that lack them log an error for every attempt.
    /// </summary>
    private readonly ConcurrentDictionary<string, long> _unsummed = new(StringComparer.Ordinal);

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
        // On a server, the RPC scans the whole catalog on the calling thread.
        await ConnectionThread.LeaveAsync();
        bool inBrief = exchange.Query.Has("summary");
        if (!exchange.IsPretty && await TrySendServersSumAsync(exchange, request, inBrief)) return;
        RpcResult<IndexedNodesWithGateways> result = await exchange.ReadOrStaleAsync(services, InternalMethods.ServiceDump, request);
        if (!exchange.Succeeds(result)) return;
        IReadOnlyList<CheckServiceNode> instances = result.Value.Nodes ?? [];
        if (instances.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        if (inBrief) exchange.Json([.. ServiceSummaries.InBrief(instances)], s_writeBriefs);
        else exchange.Json([.. ServiceSummaries.Of(instances, result.Value.Gateways ?? [])], s_writeServices);
    }

    /// <summary>Sends service summaries computed by the servers. Returns false if the servers do not support that.</summary>
    private async ValueTask<bool> TrySendServersSumAsync(HttpExchange exchange, ServiceDumpRequest request, bool inBrief)
    {
        if (Environment.TickCount64 < _unsummed.GetValueOrDefault(request.Datacenter)) return false;
        RpcResult<PackedJson> result = await exchange.ReadOrStaleAsync(
            services, inBrief ? InternalMethods.ServiceBriefs : InternalMethods.ServiceSummaries, request);
        if (IsUnknownCall(result.Error))
        {
            _unsummed[request.Datacenter] = Environment.TickCount64 + UnsummedMs;
            return false;
        }

        if (!exchange.Succeeds(result)) return true;
        ReadOnlyMemory<byte> gzip = result.Value.Gzip;
        if (exchange.Compresses(gzip.Length)) exchange.SharedJson(gzip, isGzip: true);
        else exchange.SharedJson(await Task.Run(() => GzipBody.Unpack(gzip)), isGzip: false);
        return true;
    }

    private async ValueTask NodesAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request)) return;
        await ConnectionThread.LeaveAsync();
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
        // Consul agents return a 404 for this path too.
        if (IsUnknownCall(result.Error)) exchange.Empty(StatusCodes.Status404NotFound);
        else if (exchange.Succeeds(result)) exchange.Json(result.Value, WriteKeys);
    }

    private ValueTask History(HttpExchange exchange)
    {
        if (history is null) exchange.NotFound("The web UI is not enabled");
        else exchange.Json(history.Samples, s_writeHistory);
        return default;
    }

    /// <summary>Returns whether the error is a Consul server's reply to an RPC that only Consul.Fast implements.</summary>
    private static bool IsUnknownCall(string? error) => RpcErrors.IsUnknownMethod(error ?? "");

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
