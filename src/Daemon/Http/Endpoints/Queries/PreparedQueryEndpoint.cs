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
/// <param name="memory">Bounds the memory of cached responses.</param>
internal sealed class PreparedQueryEndpoint(RpcServices services, AgentCache cache, ResponseCacheBudget memory)
{
    private const string Execute = "/execute";
    private const string Explain = "/explain";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<PreparedQuery>> s_writeList =
        JsonLists.Writer<PreparedQuery>(RecordJson.Write);

    /// <summary>Unlike other failures, a missing query yields a 404.</summary>
    private static readonly ReadStyle s_style = new(NamespaceCheck.None, MetaHeaders.OnSuccess | MetaHeaders.Consistency)
    {
        RenderError = static (response, error) => PreparedQueryMethods.IsNotFound(error)
            ? response.WithMeta().TextAsync(StatusCodes.Status404NotFound, error) : response.WithMeta().ErrorAsync(error),
    };

    private readonly ReadRoute<PreparedQuerySpecificRequest, PreparedQuery?> _get = ReadRoute.Create(
        services.Fetch(PreparedQueryMethods.Get), s_style,
        render: static (response, _, query) => response.JsonAsync(query is null ? [] : [query], s_writeList));

    private readonly ReadRoute<PreparedQueryExecuteRequest, PreparedQueryExecuteResponse> _execute = ReadRoute.Create(
        cache.Fetch(CacheTypes.PreparedQuery), s_style,
        parse: ParseExecution,
        render: new ExecutionRenderer(memory).RenderAsync);

    private readonly ReadRoute<PreparedQueryExecuteRequest, PreparedQuery> _explain = ReadRoute.Create(
        services.Fetch(PreparedQueryMethods.Explain), s_style,
        parse: ParseSourceAndLimit,
        render: static (response, request, query) =>
            response.JsonAsync((query, response.Meta, request.ConsistencyLevel()), WriteExplained));

    public void Map(RouteTable routes)
    {
        var list = ReadRoute.Create(
            services.Fetch(PreparedQueryMethods.List), s_style,
            render: static (response, _, queries) => response.JsonListAsync(queries, s_writeList));
        routes.Add("/v1/query", "GET,POST", exchange =>
            HttpMethods.IsPost(exchange.Method) ? CreateAsync(exchange) : list.HandleAsync(exchange));
        // The allowed methods depend on the path suffix.
        routes.Add("/v1/query/", "", OneAsync, new() { Argument = PathArgument.Query });
    }

    private ValueTask OneAsync(HttpExchange exchange)
    {
        string name = exchange.Argument;
        if (name.EndsWith(Execute, StringComparison.Ordinal))
            return Allows(exchange, "GET") ? _execute.HandleAsync(exchange, new() { QueryIdOrName = name[..^Execute.Length] }) : default;
        if (name.EndsWith(Explain, StringComparison.Ordinal))
            return Allows(exchange, "GET") ? _explain.HandleAsync(exchange, new() { QueryIdOrName = name[..^Explain.Length] }) : default;
        if (!Allows(exchange, "GET,PUT,DELETE")) return default;
        if (HttpMethods.IsGet(exchange.Method)) return _get.HandleAsync(exchange, new() { QueryId = name });
        return HttpMethods.IsPut(exchange.Method)
            ? UpdateAsync(exchange, name)
            : ApplyAsync(exchange, PreparedQueryRequest.Delete, new PreparedQuery { Id = name });
    }

    private async ValueTask CreateAsync(HttpExchange exchange)
    {
        if (!TryRead(exchange, await exchange.ReadBodyAsync(), out PreparedQuery query)) return;
        PreparedQueryRequest request = Request(exchange, PreparedQueryRequest.Create, query);
        RpcResult<string> result = await services.WriteAsync(exchange, PreparedQueryMethods.Apply, request);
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
        RpcResult<string> result = await services.WriteAsync(exchange, PreparedQueryMethods.Apply, Request(exchange, operation, query));
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Empty();
    }

    private static bool ParseExecution(HttpExchange exchange, PreparedQueryExecuteRequest request)
    {
        // A result in the agent cache keeps the order in which it was first returned.
        request.CallerShuffles = !request.UseCache;
        return ParseSourceAndLimit(exchange, request) && ParseConnect(exchange, request);
    }

    private static bool ParseConnect(HttpExchange exchange, PreparedQueryExecuteRequest request)
    {
        if (exchange.Query.Get("connect") is not { Length: > 0 } connect) return true;
        if (!Coercions.TryFlag(connect, out bool isForced, out string error))
        {
            exchange.Error("Error parsing 'connect' value: " + error);
            return false;
        }

        request.Connect = isForced;
        return true;
    }

    private static bool ParseSourceAndLimit(HttpExchange exchange, PreparedQueryExecuteRequest request)
    {
        HttpOptions options = exchange.Options;
        request.Agent = new QuerySource(options.Datacenter, Segment: "", options.Node.Name, Ip: "");
        string near = exchange.Query.Get("near") ?? "";
        request.Source = new QuerySource(
            request.Datacenter.Length == 0 ? options.Datacenter : request.Datacenter,
            Segment: "",
            near == PreparedQueryExecuteRequest.NearAgent ? options.Node.Name : near,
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
        if (!exchange.Options.ApiVersion.KeepsFailoverTargets) query = WithTargetsAsDatacenters(query);
        return error.Length == 0;
    }

    private static PreparedQuery WithTargetsAsDatacenters(PreparedQuery query)
    {
        if (query.Service.Failover is not { Targets.Count: > 0 } failover) return query;
        if (failover.Targets.Any(static target => target.Peer.Length > 0)) return query;
        failover = failover with { Datacenters = [.. failover.ListedDatacenters], Targets = null };
        return query with { Service = query.Service with { Failover = failover } };
    }

    private static PreparedQueryRequest Request(HttpExchange exchange, string operation, PreparedQuery query) =>
        new() { Datacenter = exchange.TargetDatacenter(), Op = operation, Query = query, Token = exchange.Token() };

    private static void WriteFound(Utf8JsonWriter writer, Execution response)
    {
        PreparedQueryExecuteResponse found = response.Found;
        writer.WriteStartObject();
        writer.WriteString("Service"u8, found.Service);
        writer.WritePropertyName("Nodes"u8);
        if (response.Rows is null) JsonParts.WriteItems(writer, found.Nodes ?? [], JsonForm.NullLists, RecordJson.Write);
        else response.Rows.WriteArray(writer, found.Nodes ?? []);
        writer.WritePropertyName("DNS"u8);
        RecordJson.Write(writer, found.Dns);
        writer.WriteString("Datacenter"u8, found.Datacenter);
        if (found.PeerName.Length > 0) writer.WriteString("PeerName"u8, found.PeerName);
        writer.WriteNumber("Failovers"u8, found.Failovers);
        QueryMetaJson.Write(writer, response.Meta, response.Consistency);
        writer.WriteEndObject();
    }

    private static void WriteExplained(Utf8JsonWriter writer, (PreparedQuery Query, QueryMeta Meta, string Consistency) response)
    {
        writer.WriteStartObject();
        writer.WritePropertyName("Query"u8);
        RecordJson.Write(writer, response.Query);
        QueryMetaJson.Write(writer, response.Meta, response.Consistency);
        writer.WriteEndObject();
    }

    private static void WriteNothing(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteEndObject();
    }

    /// <param name="Rows">The cached JSON of instances; null to encode the instances directly.</param>
    private readonly record struct Execution(
        PreparedQueryExecuteResponse Found, JsonRowCache<CheckServiceNode>? Rows, QueryMeta Meta, string Consistency);

    /// <summary>Renders the result of an execution, after shuffling the instances if the server has left that to this agent.</summary>
    private sealed class ExecutionRenderer(ResponseCacheBudget memory)
    {
        private readonly JsonRowCache<CheckServiceNode> _rows =
            new(memory, static (writer, row) => RecordJson.Write(writer, row, JsonForm.NullLists));

        public ValueTask RenderAsync(ReadResponse response, PreparedQueryExecuteRequest request, PreparedQueryExecuteResponse found)
        {
            IReadOnlyList<CheckServiceNode> nodes = found.PeerName.Length > 0 && response.Options.Node.TranslateWanAddresses
                ? [.. (found.Nodes ?? []).Select(WanAddresses.Translate)]
                : response.Translate(found.Datacenter, found.Nodes ?? [], WanAddresses.Translate);
            JsonRowCache<CheckServiceNode>? rows = !response.IsPretty && _rows.Recurs(nodes) ? _rows : null;
            found = found with { Nodes = found.TieGroupEnds is { } ends ? TieGroups.Shuffle(nodes, ends) : nodes };
            return response.JsonAsync(new Execution(found, rows, response.Meta, request.ConsistencyLevel()), WriteFound);
        }
    }
}
