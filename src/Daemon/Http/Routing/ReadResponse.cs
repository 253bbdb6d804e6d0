using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Rpc;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>
/// What the render phase of a read may use: the request target, the result's metadata, and the response. It exposes nothing about the
/// client or its connection, so a response can be sent to every client with the same request bytes and the same result (see
/// <see cref="Direct.SharedResponse"/>). The <c>With</c> methods set headers; the <c>Async</c> methods set the status and body.
/// </summary>
internal readonly struct ReadResponse(HttpExchange exchange, QueryMeta meta)
{
    public const string FilteredHeader = "X-Consul-Results-Filtered-By-ACLs";

    public QueryMeta Meta => meta;

    public string Path => exchange.Path;

    public QueryParameters Query => exchange.Query;

    public HttpOptions Options => exchange.Options;

    /// <inheritdoc cref="HttpExchange.CacheShare"/>
    public SendShare CacheShare => exchange.CacheShare;

    /// <inheritdoc cref="HttpExchange.IsPretty"/>
    public bool IsPretty => exchange.IsPretty;

    /// <inheritdoc cref="HttpExchange.Compresses"/>
    public bool Compresses(int length) => exchange.Compresses(length);

    public ReadResponse WithHeader(string name, string value)
    {
        exchange.Headers[name] = value;
        return this;
    }

    /// <inheritdoc cref="HttpExchange.Warn"/>
    public ReadResponse WithWarning(string text)
    {
        exchange.Warn(text);
        return this;
    }

    /// <summary>Sets the query metadata headers.</summary>
    public ReadResponse WithMeta() => WithMeta(IndexText.Format(Math.Max(meta.Index, 1)));

    /// <summary>Sets the query metadata headers, with a preformatted index.</summary>
    /// <param name="backend">The value of <c>X-Consul-Query-Backend</c>.</param>
    public ReadResponse WithMeta(string index, string backend = "blocking-query")
    {
        WithHeader("X-Consul-Index", index).WithLeaderContact().WithHeader("X-Consul-Query-Backend", backend);
        return WithAclFiltering();
    }

    /// <summary>Sets only the header that reports hidden results, if there are any.</summary>
    public ReadResponse WithAclFiltering() => meta.FilteredByAcls ? WithHeader(FilteredHeader, "true") : this;

    /// <summary>Sets only the known-leader and last-contact headers, for reads that report no index.</summary>
    public ReadResponse WithLeaderContact() => WithHeader("X-Consul-Knownleader", meta.KnownLeader ? "true" : "false")
        .WithHeader("X-Consul-Lastcontact", Format((long)meta.LastContact.TotalMilliseconds));

    public ReadResponse WithConsistency(QueryRequest request) => WithHeader("X-Consul-Effective-Consistency", request.ConsistencyLevel());

    /// <summary>Sets the cache headers: hit or miss, and the age of a hit.</summary>
    public ReadResponse WithCacheStatus() => meta.Origin == ResultOrigin.CacheHit
        ? WithHeader("X-Cache", "HIT").WithHeader("Age", Format(meta.CacheAgeSeconds))
        : WithHeader("X-Cache", "MISS");

    /// <inheritdoc cref="HttpExchange.Json{T}(T, Action{Utf8JsonWriter, T})"/>
    public ValueTask JsonAsync<T>(T value, Action<Utf8JsonWriter, T> write)
    {
        exchange.Json(value, write);
        return default;
    }

    /// <summary>Responds with the value, or with an empty 404 if there is no value.</summary>
    public ValueTask JsonOrNotFoundAsync<T>(T? value, Action<Utf8JsonWriter, T> write)
        where T : class => value is null ? NotFoundAsync() : JsonAsync(value, write);

    /// <inheritdoc cref="HttpExchange.JsonListAsync"/>
    public ValueTask JsonListAsync<T>(IReadOnlyList<T> items, Action<Utf8JsonWriter, IReadOnlyList<T>> write) =>
        exchange.JsonListAsync(items, write);

    /// <inheritdoc cref="HttpExchange.SharedJson"/>
    public ValueTask SharedJsonAsync(ReadOnlyMemory<byte> body, bool isGzip)
    {
        exchange.SharedJson(body, isGzip);
        return default;
    }

    /// <inheritdoc cref="HttpExchange.BeginBody"/>
    public Span<byte> BeginBody(int length, string contentType, out IBufferWriter<byte> output) =>
        exchange.BeginBody(length, contentType, out output);

    /// <summary>Responds 200 with a copy of the given bytes.</summary>
    public ValueTask BytesAsync(string contentType, ReadOnlySpan<byte> body)
    {
        exchange.Bytes(StatusCodes.Status200OK, contentType, body);
        return default;
    }

    public ValueTask TextAsync(int status, string text, string contentType = HttpExchange.TextContentType)
    {
        exchange.Text(status, text, contentType);
        return default;
    }

    /// <inheritdoc cref="HttpExchange.Error(string)"/>
    public ValueTask ErrorAsync(string error)
    {
        exchange.Error(error);
        return default;
    }

    /// <inheritdoc cref="HttpExchange.BadRequest"/>
    public ValueTask BadRequestAsync(string reason)
    {
        exchange.BadRequest(reason);
        return default;
    }

    /// <summary>Responds 404 without a body.</summary>
    public ValueTask NotFoundAsync()
    {
        exchange.Empty(StatusCodes.Status404NotFound);
        return default;
    }

    /// <inheritdoc cref="HttpExchange.NotFound"/>
    public ValueTask NotFoundAsync(string reason)
    {
        exchange.NotFound(reason);
        return default;
    }

    private static string Format(long number) => number == 0 ? "0" : number.ToString(CultureInfo.InvariantCulture);
}
