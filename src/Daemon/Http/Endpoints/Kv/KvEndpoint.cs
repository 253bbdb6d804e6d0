using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/kv/</c>.</summary>
internal sealed class KvEndpoint
{
    private const string RawContentType = "text/plain";
    private const string MissingKey = "Missing key name";

    /// <summary>Smaller lists are not cached, because there are many of them and most are requested by a single client.</summary>
    private const int LargeListBytes = 64 * 1024;

    /// <summary>The approximate size of an encoded list entry, excluding its value.</summary>
    private const int EntryBytes = 128;

    /// <summary>The handler rejects a namespace itself, because it also does so for writes.</summary>
    private static readonly ReadStyle s_style = new(NamespaceCheck.None, MetaHeaders.OnSuccess);

    private static readonly KnownParameters s_readParameters = KnownParameters.BlockingRead
        .With("raw", "recurse", "keys", "separator", "seperator")
        .WithHint("at", "read an earlier version from /v1/kv-history/").WithHint("view", "it needs ?changes");

    private static readonly KnownParameters s_putParameters = KnownParameters.Forwarded.With("flags", "cas", "acquire", "release", "ttl");
    private static readonly KnownParameters s_deleteParameters = KnownParameters.Forwarded.With("recurse", "cas");

    private readonly RpcServices _services;
    private readonly JsonListCache<KvRow> _lists;
    private readonly JsonListCache<KeyNames> _keyLists;

    /// <summary>Gives each large entry one list object, because the JSON of a held result is cached with its list.</summary>
    private readonly ConditionalWeakTable<DirEntry, KvRow[]> _singleEntries = [];

    private readonly ReadRoute<KeyRequest, KvRow?> _get;
    private readonly ReadRoute<KeyRequest, IReadOnlyList<KvRow>> _list;
    private readonly ReadRoute<KeyListRequest, KeyNames> _listKeys;

    /// <param name="services">The RPC services that read and write keys.</param>
    /// <param name="memory">Limits the memory used by cached responses; null for a separate budget.</param>
    /// <param name="lists">Serves blocking queries for prefixes; null to use the ordinary RPC.</param>
    public KvEndpoint(RpcServices services, ResponseCacheBudget? memory = null, KvListReader? lists = null)
    {
        _services = services;
        memory ??= new ResponseCacheBudget();
        _lists = new(memory, KvEntryJson.WriteList, static (left, right) => left == right);
        _keyLists = new(memory, static (writer, rows) => WriteKeys(writer, rows[0]), KeyNames.ContentComparer.Equals);
        _get = ReadRoute.Create(services.Fetch(KvsMethods.Get), s_style with { Headers = MetaHeaders.None }, render: RenderEntryAsync);
        _list = ReadRoute.Create(lists is null ? services.Fetch(KvsMethods.List) : services.Fetch(lists), s_style, RenderEntriesAsync);
        _listKeys = ReadRoute.Create(services.Fetch(KvsMethods.ListKeys), s_style, parse: ParseKeyList, render: RenderKeysAsync);
    }

    /// <summary>Serves <c>?changes</c>; null to ignore the parameter.</summary>
    public KvChangesEndpoint? Changes { get; init; }

    public void Map(RouteTable routes)
    {
        routes.Add(
            "/v1/kv/", "GET,PUT,DELETE", HandleAsync,
            new() { Argument = PathArgument.Key, SelectParameters = SelectParameters, Audit = AuditKey });
    }

    private static KnownParameters SelectParameters(HttpExchange exchange)
    {
        if (HttpMethods.IsGet(exchange.Method)) return exchange.Query.Has("changes") ? KvChangesEndpoint.Parameters : s_readParameters;
        return HttpMethods.IsPut(exchange.Method) ? s_putParameters : s_deleteParameters;
    }

    private static void AuditKey(AuditEvent log, HttpExchange exchange) =>
        log.Add(HttpMethods.IsDelete(exchange.Method) ? "delete" : "set", "key", exchange.Argument);

    private ValueTask HandleAsync(HttpExchange exchange)
    {
        KeyRequest request = exchange.RentKeyRequest();
        if (!exchange.TryParseQueryOptions(request) || exchange.RejectsNamespace()) return default;
        if (HttpMethods.IsGet(exchange.Method)) return GetAsync(exchange, request);
        return HttpMethods.IsPut(exchange.Method) ? PutAsync(exchange, request) : DeleteAsync(exchange, request);
    }

    private ValueTask GetAsync(HttpExchange exchange, KeyRequest request)
    {
        if (exchange.Query.Has("changes") && Changes is not null) return Changes.HandleAsync(exchange);
        if (exchange.Query.Has("keys")) return _listKeys.HandleAsync(exchange);
        request.Key = exchange.ArgumentBytes;
        if (exchange.Query.Has("recurse")) return _list.ServeAsync(exchange, request);
        return exchange.RequireArgument(MissingKey) ? _get.ServeAsync(exchange, request) : default;
    }

    private ValueTask RenderEntryAsync(ReadResponse response, KeyRequest request, KvRow? found)
    {
        if (found is not { } entry) return response.WithMeta().NotFoundAsync();
        response.WithMeta(IndexText.Format(entry.ModifyIndex));
        if (response.Query.Has("raw"))
        {
            return response.WithHeader(HeaderNames.XContentTypeOptions, "nosniff").WithHeader(HeaderNames.ContentSecurityPolicy, "sandbox")
                .BytesAsync(RawContentType, entry.Value);
        }

        // Base64 is about as fast as a copy, so only the compressed form is worth caching. A value of this size is never packed.
        if (entry.Value is { Length: >= KvsMethods.HeldValueMin } value && response.Compresses(value.Length)
            && response.Meta.Origin != ResultOrigin.Remote)
        {
            return _lists.SendAsync(response, response.Path, _singleEntries.GetValue(entry.ToEntry(), static row => [row]));
        }

        if (response.IsPretty || !KvEntryJson.IsDirect(entry))
            return response.JsonAsync<IReadOnlyList<KvRow>>([entry], KvEntryJson.WriteList);
        int length = KvEntryJson.Length(entry);
        KvEntryJson.Write(entry, response.BeginBody(length, HttpExchange.JsonContentType, out IBufferWriter<byte> output));
        output.Advance(length);
        return default;
    }

    private ValueTask RenderEntriesAsync(ReadResponse response, KeyRequest request, IReadOnlyList<KvRow> entries)
    {
        if (entries.Count == 0) return response.NotFoundAsync();
        if (response.Meta.Origin == ResultOrigin.Held || IsLarge(entries)) return _lists.SendAsync(response, response.Path, entries);
        if (response.IsPretty || !KvEntryJson.TryMeasure(entries, out int length))
            return response.JsonAsync(entries, KvEntryJson.WriteList);
        KvEntryJson.Write(entries, response.BeginBody(length, HttpExchange.JsonContentType, out IBufferWriter<byte> output));
        output.Advance(length);
        return default;
    }

    private static bool IsLarge(IReadOnlyList<KvRow> entries)
    {
        long bytes = 0;
        for (int i = 0; i < entries.Count && bytes < LargeListBytes; i++) bytes += EntryBytes + entries[i].Value.Length;
        return bytes >= LargeListBytes;
    }

    private static bool ParseKeyList(HttpExchange exchange, KeyListRequest request)
    {
        QueryParameters query = exchange.Query;
        request.Prefix = exchange.ArgumentBytes;
        request.Separator = Encoding.UTF8.GetBytes(query.Get("separator") is { Length: > 0 } right ? right : query.Get("seperator") ?? "");
        return true;
    }

    /// <summary>An empty root yields an empty list, not a 404.</summary>
    private async ValueTask RenderKeysAsync(ReadResponse response, KeyListRequest request, KeyNames keys)
    {
        bool isLong = keys.Count >= ConnectionThread.LongList;
        if (isLong && !Thread.CurrentThread.IsThreadPoolThread) await ConnectionThread.LeaveAsync();
        if (keys.Count == 0 && !request.Prefix.IsEmpty) await response.NotFoundAsync();
        else await _keyLists.SendAsync(response, isLong ? response.Path : null, keys.AsRow);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask PutAsync(HttpExchange exchange, KeyRequest request)
    {
        QueryParameters query = exchange.Query;
        if (!exchange.RequireArgument(MissingKey) || RejectsConflict(exchange, "cas", "acquire", "release")) return;
        string op = KvsOp.Set;
        string session = "";
        ulong flags = 0, index = 0;
        KvExpiry? expiry = null;
        if (query.Count > 0)
        {
            if (KnownParameters.RejectsOtherCase(exchange, "cas", "acquire", "release")) return;
            if (query.Has("flags") && !TryParse(exchange, "flags", out flags)) return;
            if (query.Has("cas"))
            {
                if (!TryParse(exchange, "cas", out index)) return;
                op = KvsOp.Cas;
            }

            if (query.Get("acquire") is { } acquire) (op, session) = (KvsOp.Lock, acquire);
            if (query.Get("release") is { } release) (op, session) = (KvsOp.Unlock, release);
            if (query.Has("ttl") && KvTtl.Parse(op, query.Get("ttl") ?? "", out expiry) is { } invalid)
            {
                exchange.Text(StatusCodes.Status400BadRequest, invalid);
                return;
            }
        }

        var limit = new BodyLimit(exchange.Options.Limits.KvMaxValueSize, "kv_max_value_size");
        ReadOnlyMemory<byte> body = await exchange.ReadRawBodyAsync(limit);
        var entry = new DirEntry
        {
            Key = exchange.ArgumentBytes.ToArray(),
            Value = ExactArray(body),
            Flags = flags,
            Session = session,
            ModifyIndex = index
        };
        await ApplyAsync(exchange, request, op, entry.With(expiry), isVerdict: op != KvsOp.Set);
    }

    private async ValueTask DeleteAsync(HttpExchange exchange, KeyRequest request)
    {
        QueryParameters query = exchange.Query;
        bool recurse = query.IsOn("recurse");
        if (KnownParameters.RejectsOtherCase(exchange, "cas") || (recurse && RejectsConflict(exchange, "recurse", "cas"))) return;
        if (!recurse && !exchange.RequireArgument(MissingKey)) return;
        string op = recurse ? KvsOp.DeleteTree : KvsOp.Delete;
        ulong index = 0;
        if (query.Has("cas"))
        {
            if (!TryParse(exchange, "cas", out index)) return;
            op = KvsOp.DeleteCas;
        }

        var entry = new DirEntry { Key = exchange.ArgumentBytes.ToArray(), ModifyIndex = index };
        await ApplyAsync(exchange, request, op, entry, isVerdict: op == KvsOp.DeleteCas);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask ApplyAsync(HttpExchange exchange, KeyRequest request, string op, DirEntry entry, bool isVerdict)
    {
        string datacenter = request.Datacenter.Length == 0 ? exchange.Options.Datacenter : request.Datacenter;
        var write = new KvsRequest { Datacenter = datacenter, Op = op, DirEnt = entry, Token = request.Token };
        RpcResult<bool> result = await _services.WriteAsync(exchange, KvsMethods.Apply, write);
        if (result.Error is not { } error) exchange.JsonBool(!isVerdict || result.Value);
        else if (KvLimits.IsKeyTooLong(error)) exchange.Error(StatusCodes.Status400BadRequest, error);
        else exchange.Error(error);
    }

    private static bool RejectsConflict(HttpExchange exchange, params ReadOnlySpan<string> flags)
    {
        if (exchange.Query.Count < 2) return false;
        int found = 0;
        foreach (string flag in flags)
        {
            if (exchange.Query.Has(flag)) found++;
        }

        if (found < 2) return false;
        exchange.Text(StatusCodes.Status400BadRequest, "Conflicting flags: " + exchange.Query.Encode());
        return true;
    }

    private static bool TryParse(HttpExchange exchange, string name, out ulong value)
    {
        string text = exchange.Query.Get(name) ?? "";
        if (ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value)) return true;
        bool isNumber = text.Length > 0 && !text.AsSpan().ContainsAnyExceptInRange('0', '9');
        exchange.Error($"strconv.ParseUint: parsing {GoText.Quote(text)}: {(isNumber ? "value out of range" : "invalid syntax")}");
        return false;
    }

    private static byte[] ExactArray(ReadOnlyMemory<byte> body) =>
        MemoryMarshal.TryGetArray(body, out ArraySegment<byte> segment) && segment.Array is { } array && array.Length == body.Length
            ? array
            : body.ToArray();

    private static void WriteKeys(Utf8JsonWriter writer, KeyNames keys)
    {
        writer.WriteStartArray();
        foreach (ReadOnlySpan<byte> key in keys) writer.WriteStringValue(key);
        writer.WriteEndArray();
    }
}
