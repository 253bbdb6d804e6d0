using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Overload;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>Fills a request from the path and the route's own parameters. Returns false if an error response has been set.</summary>
internal delegate bool ReadParser<in TRequest>(HttpExchange exchange, TRequest request);

/// <summary>
/// A read with Consul's query options, in three phases: parse, fetch and render. The route supplies what is specific to it; this class
/// handles the query options, the <c>X-Consul-*</c> and cache headers, and errors. Thread safe.
/// </summary>
/// <param name="parse">Null if the route has no parameters of its own.</param>
internal sealed class ReadRoute<TRequest, TReply>(
    ReadFetcher<TRequest, TReply> fetch, ReadStyle style, ReadParser<TRequest>? parse, ReadRenderer<TRequest, TReply> render)
    : BlockingRead<TRequest, TReply>(fetch, render)
    where TRequest : QueryRequest, new()
{
    private readonly ExpensiveReads _expensive = new();
    private readonly ReadFetcher<TRequest, TReply> _fetch = fetch;

    /// <summary>Runs all three phases.</summary>
    public ValueTask HandleAsync(HttpExchange exchange) => HandleAsync(exchange, new TRequest());

    /// <summary>Runs all three phases for a request that the caller has partly filled.</summary>
    public ValueTask HandleAsync(HttpExchange exchange, TRequest request) =>
        TryParse(exchange, request) ? ServeAsync(exchange, request) : default;

    /// <summary>Runs the parse phase. Returns false if an error response has been set.</summary>
    public bool TryParse(HttpExchange exchange, TRequest request) =>
        style.TryParseOptions(exchange, request) && (parse is null || parse(exchange, request));

    /// <summary>Runs the fetch and render phases for a parsed request.</summary>
    public ValueTask ServeAsync(HttpExchange exchange, TRequest request) => exchange.MustQueue(_expensive, request)
        ? RespondAsync(exchange, request, exchange.FetchQueuedAsync(_expensive, request, _fetch))
        : ServeAsync(exchange, request, isBlocking: request.MinQueryIndex > 0);

    protected override ValueTask RenderAsync(HttpExchange exchange, TRequest request, in RpcResult<TReply> result)
    {
        if (result.Error is { } error)
        {
            // A failed read reports no leader and no index.
            var failure = new ReadResponse(exchange, meta: default);
            if (style.RenderError is { } renderError) return renderError(failure, error);
            return (style.Headers.HasFlag(MetaHeaders.OnError) ? failure.WithMeta() : failure).ErrorAsync(error);
        }

        // A blocking query whose index is outdated no longer blocks, so repeating it costs as much as any other read.
        if (request.MinQueryIndex == 0 || result.Meta.Index > request.MinQueryIndex) exchange.RecordCost(_expensive, request);
        var response = new ReadResponse(exchange, result.Meta);
        if (result.Meta.IsCached) response.WithCacheStatus();
        if (style.Headers.HasFlag(MetaHeaders.OnSuccess)) response.WithMeta();
        if (style.Headers.HasFlag(MetaHeaders.Consistency)) response.WithConsistency(request);
        return base.RenderAsync(exchange, request, result);
    }
}

/// <summary>Creates and registers read routes, inferring their type arguments.</summary>
internal static class ReadRoute
{
    /// <summary>Creates a read for a handler that also serves other methods, or that chooses between several reads.</summary>
    public static ReadRoute<TRequest, TReply> Create<TRequest, TReply>(
        ReadFetcher<TRequest, TReply> fetch, ReadStyle style, ReadRenderer<TRequest, TReply> render, ReadParser<TRequest>? parse = null)
        where TRequest : QueryRequest, new() => new(fetch, style, parse, render);

    /// <summary>Registers a read as the GET handler of a pattern.</summary>
    public static void Read<TRequest, TReply>(
        this RouteTable routes, string pattern, ReadFetcher<TRequest, TReply> fetch, ReadStyle style,
        ReadRenderer<TRequest, TReply> render, ReadParser<TRequest>? parse = null, RouteTraits? traits = null)
        where TRequest : QueryRequest, new() => routes.Add(pattern, "GET", Create(fetch, style, render, parse).HandleAsync, traits);
}
