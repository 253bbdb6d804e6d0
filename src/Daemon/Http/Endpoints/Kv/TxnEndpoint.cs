using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Storage.Commands;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/txn</c>.</summary>
internal sealed class TxnEndpoint(RpcServices services)
{
    private readonly ExpensiveReads _expensive = new();

    public void Map(RouteTable routes) => routes.Add("/v1/txn", "PUT", HandleAsync);

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        if (exchange.RejectsPartitionOrPeer()) return;
        long limit = Math.Max(exchange.Options.Limits.TxnMaxRequestLength, exchange.Options.Limits.KvMaxValueSize);
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync(new BodyLimit(limit, "txn_max_req_len"));
        var input = new TxnInput(exchange.Options.Limits.KvMaxValueSize, exchange.Options.Datacenter);
        if (!input.TryRead(body))
        {
            exchange.Text(input.Status, input.Error);
            return;
        }

        string datacenter = exchange.TargetDatacenter();
        if (!input.HasWrites)
        {
            await ReadAsync(exchange, new TxnReadRequest { Ops = input.Ops }, datacenter);
            return;
        }

        var request = new TxnRequest { Datacenter = datacenter, Ops = input.Ops, Token = exchange.Token() };
        Respond(exchange, await services.WriteAsync(exchange, TxnMethods.Apply, request), readOnly: false);
    }

    private async ValueTask ReadAsync(HttpExchange exchange, TxnReadRequest request, string datacenter)
    {
        // A read-only transaction never blocks, but its blocking query parameters must still be valid.
        if (!exchange.TryParseQueryOptions(request)) return;
        (request.Datacenter, request.MinQueryIndex) = (datacenter, 0);
        RpcResult<TxnResponse> result = await (exchange.MustQueue(_expensive, request)
            ? exchange.FetchQueuedAsync(_expensive, request, FetchAsync) : FetchAsync(request));
        if (result.Error is null) new ReadResponse(exchange, result.Meta).WithLeaderContact().WithAclFiltering();
        exchange.RecordCost(_expensive, request);
        Respond(exchange, result, readOnly: true);
    }

    private ValueTask<RpcResult<TxnResponse>> FetchAsync(TxnReadRequest request) => services.ReadAsync(TxnMethods.Read, request);

    private static void Respond(HttpExchange exchange, in RpcResult<TxnResponse> result, bool readOnly)
    {
        if (result.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        int status = result.Value.Errors is { Count: > 0 } ? StatusCodes.Status409Conflict : StatusCodes.Status200OK;
        exchange.Json(status, (result.Value, Meta: readOnly ? result.Meta : (QueryMeta?)null), Write);
    }

    private static void Write(Utf8JsonWriter writer, (TxnResponse Response, QueryMeta? Meta) response)
    {
        writer.WriteStartObject();
        bool failed = response.Response.Errors is { Count: > 0 };
        writer.WritePropertyName("Results"u8);
        JsonParts.WriteItems(writer, failed ? null : response.Response.Results ?? [], JsonForm.NullLists, RecordJson.Write);
        writer.WritePropertyName("Errors"u8);
        JsonParts.WriteItems(writer, failed ? response.Response.Errors : null, JsonForm.NullLists, RecordJson.Write);
        if (response.Meta is { } meta) QueryMetaJson.Write(writer, meta, consistencyLevel: "");
        writer.WriteEndObject();
    }
}
