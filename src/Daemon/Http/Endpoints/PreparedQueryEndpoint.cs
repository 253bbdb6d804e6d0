using System.Globalization;
using System.Net;
using System.Text.Json;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/query</c>.</summary>
/// <param name="cache">Serves query executions that allow cached results.</param>
internal sealed class PreparedQueryEndpoint(RpcServices services, AgentCache cache)
{
    private const string Execute = "/execute";
    private const string Explain = "/explain";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<PreparedQuery>> s_writeList =
        ReadAnswers.ListWriter<PreparedQuery>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/query", "GET,POST", exchange => HttpMethods.IsPost(exchange.Method) ? CreateAsync(exchange) : ListAsync(exchange));
        // The allowed methods depend on the path suffix.
        routes.Add("/v1/query/", "", OneAsync);
    }

    private ValueTask OneAsync(HttpExchange exchange)
    {
        string name = exchange.Argument;
        if (name.EndsWith(Execute, StringComparison.Ordinal))
            return Allows(exchange, "GET") ? ExecuteAsync(exchange, name[..^Execute.Length]) : default;
        if (name.EndsWith(Explain, StringComparison.Ordinal))
            return Allows(exchange, "GET") ? ExplainAsync(exchange, name[..^Explain.Length]) : default;
        if (!Allows(exchange, "GET,PUT,DELETE")) return default;
        if (HttpMethods.IsGet(exchange.Method)) return GetAsync(exchange, name);
        return HttpMethods.IsPut(exchange.Method)
            ? UpdateAsync(exchange, name)
            : ApplyAsync(exchange, PreparedQueryRequest.Delete, new PreparedQuery { Id = name });
    }

    private async ValueTask CreateAsync(HttpExchange exchange)
    {
        if (!TryRead(exchange, await exchange.ReadBodyAsync(), out PreparedQuery query)) return;
        PreparedQueryRequest request = Request(exchange, PreparedQueryRequest.Create, query);
        RpcResult<string> result = await services.CallAsync(PreparedQueryMethods.Apply, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, JsonParts.WriteId);
    }

    private async ValueTask UpdateAsync(HttpExchange exchange, string id)
    {
        var query = new PreparedQuery();
        // The body is read only if the request has a Content-Length.
        if (exchange.ContentLength > 0 && !TryRead(exchange, await exchange.ReadBodyAsync(), out query)) return;
        await ApplyAsync(exchange, PreparedQueryRequest.Update, query with { Id = id });
    }

    private async ValueTask ApplyAsync(HttpExchange exchange, string operation, PreparedQuery query)
    {
        RpcResult<string> result = await services.CallAsync(PreparedQueryMethods.Apply, Request(exchange, operation, query));
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Empty();
    }

    private async ValueTask ListAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<IReadOnlyList<PreparedQuery>> result = await exchange.ReadAsync(services, PreparedQueryMethods.List, request);
        if (ReadAnswers.Succeeded(exchange, result)) await exchange.JsonListAsync(result.Value, s_writeList);
    }

    private async ValueTask GetAsync(HttpExchange exchange, string id)
    {
        var request = new PreparedQuerySpecificRequest { QueryId = id };
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<PreparedQuery?> result = await exchange.ReadAsync(services, PreparedQueryMethods.Get, request);
        if (Succeeded(exchange, result)) exchange.Json(result.Value is { } query ? [query] : [], s_writeList);
    }

    private async ValueTask ExecuteAsync(HttpExchange exchange, string name)
    {
        if (!TryPrepare(exchange, name, out PreparedQueryExecuteRequest request)) return;
        if (exchange.Query.Get("connect") is { Length: > 0 } connect)
        {
            if (!Coercions.TryFlag(connect, out bool forced, out string fault))
            {
                exchange.Error("Error parsing 'connect' value: " + fault);
                return;
            }

            request.Connect = forced;
        }

        RpcResult<PreparedQueryExecuteResponse> result = await exchange.ReadAsync(cache, CacheTypes.PreparedQuery, request);
        if (!Succeeded(exchange, result)) return;
        PreparedQueryExecuteResponse found = result.Value;
        if (found.Nodes is { } nodes)
            found = found with { Nodes = ReadAnswers.Translate(exchange, found.Datacenter, nodes, WanAddresses.Translate) };
        exchange.Json((found, result.Meta, exchange.ConsistencyLevel), WriteFound);
    }

    private async ValueTask ExplainAsync(HttpExchange exchange, string name)
    {
        if (!TryPrepare(exchange, name, out PreparedQueryExecuteRequest request)) return;
        RpcResult<PreparedQuery> result = await exchange.ReadAsync(services, PreparedQueryMethods.Explain, request);
        if (Succeeded(exchange, result)) exchange.Json((result.Value, result.Meta, exchange.ConsistencyLevel), WriteExplained);
    }

    private static bool TryPrepare(HttpExchange exchange, string name, out PreparedQueryExecuteRequest request)
    {
        HttpOptions options = exchange.Options;
        request = new PreparedQueryExecuteRequest
        {
            QueryIdOrName = name,
            Agent = new QuerySource(options.Datacenter, Segment: "", options.NodeName, Ip: ""),
        };
        if (!exchange.TryParseQueryOptions(request)) return false;
        string near = exchange.Query.Get("near") ?? "";
        request.Source = new QuerySource(
            request.Datacenter.Length == 0 ? options.Datacenter : request.Datacenter,
            Segment: "",
            near == PreparedQueryExecuteRequest.NearAgent ? options.NodeName : near,
            SourceIp(exchange));
        if (exchange.Query.Get("limit") is not { Length: > 0 } limit) return true;
        if (int.TryParse(limit, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int most))
        {
            request.Limit = most;
            return true;
        }

        exchange.Error($"Bad limit: strconv.Atoi: parsing {GoText.Quote(limit)}: invalid syntax");
        return false;
    }

    /// <summary>Returns the client's IP address, preferring X-Forwarded-For.</summary>
    private static string SourceIp(HttpExchange exchange)
    {
        string forwarded = exchange.RequestHeaders["X-Forwarded-For"].ToString().Split(',')[0].Trim();
        return IPAddress.TryParse(forwarded, out _) ? forwarded : exchange.RemoteAddress?.ToString() ?? "";
    }

    /// <summary>Returns whether the RPC succeeded. Unlike other failures, a missing query yields a 404 without query metadata.</summary>
    private static bool Succeeded<T>(HttpExchange exchange, in RpcResult<T> result)
    {
        if (result.Error is null || !PreparedQueryMethods.IsNotFound(result.Error))
            return ReadAnswers.Succeeded(exchange, result);
        exchange.Text(StatusCodes.Status404NotFound, result.Error);
        return false;
    }

    private static bool Allows(HttpExchange exchange, string methods)
    {
        if (methods.Split(',').Contains(exchange.Method)) return true;
        bool isOptions = HttpMethods.IsOptions(exchange.Method);
        exchange.Headers.Allow = isOptions ? "OPTIONS," + methods : methods;
        if (isOptions) exchange.Json(0, static (writer, _) => WriteNothing(writer));
        else exchange.Text(StatusCodes.Status405MethodNotAllowed, $"method {exchange.Method} not allowed");
        return false;
    }

    private static bool TryRead(HttpExchange exchange, ReadOnlyMemory<byte> body, out PreparedQuery query)
    {
        query = new PreparedQuery();
        if (JsonInput.TryParse(body, out JsonElement root, out string error))
        {
            var fields = new JsonFields(root, "structs.PreparedQuery");
            query = RecordInput.PreparedQuery(fields);
            error = fields.Finish() ?? "";
        }

        if (error.Length > 0) exchange.Text(StatusCodes.Status400BadRequest, "Request decode failed: " + error);
        return error.Length == 0;
    }

    private static PreparedQueryRequest Request(HttpExchange exchange, string operation, PreparedQuery query)
    {
        string datacenter = exchange.Datacenter();
        return new PreparedQueryRequest
        {
            Datacenter = datacenter.Length == 0 ? exchange.Options.Datacenter : datacenter,
            Op = operation,
            Query = query,
            Token = exchange.Token(),
        };
    }

    private static void WriteFound(Utf8JsonWriter writer, (PreparedQueryExecuteResponse Found, QueryMeta Meta, string Consistency) answer)
    {
        PreparedQueryExecuteResponse found = answer.Found;
        writer.WriteStartObject();
        writer.WriteString("Service"u8, found.Service);
        writer.WritePropertyName("Nodes"u8);
        JsonParts.WriteItems(writer, found.Nodes ?? [], JsonForm.NullLists, RecordJson.Write);
        writer.WritePropertyName("DNS"u8);
        RecordJson.Write(writer, found.Dns);
        writer.WriteString("Datacenter"u8, found.Datacenter);
        writer.WriteNumber("Failovers"u8, found.Failovers);
        ReadAnswers.WriteMeta(writer, answer.Meta, answer.Consistency);
        writer.WriteEndObject();
    }

    private static void WriteExplained(Utf8JsonWriter writer, (PreparedQuery Query, QueryMeta Meta, string Consistency) answer)
    {
        writer.WriteStartObject();
        writer.WritePropertyName("Query"u8);
        RecordJson.Write(writer, answer.Query);
        ReadAnswers.WriteMeta(writer, answer.Meta, answer.Consistency);
        writer.WriteEndObject();
    }

    private static void WriteNothing(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteEndObject();
    }
}
