using System.Text.Json;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/connect/intentions</c>. Service names may have a namespace prefix, but only the default namespace exists.</summary>
/// <param name="cache">Serves match requests that allow cached results.</param>
internal sealed class IntentionEndpoint(RpcServices services, AgentCache cache)
{
    private const string DecodeFailed = "Request decode failed";

    /// <summary>Consul decodes the body into an anonymous struct, whose type appears in error messages.</summary>
    private const string BodyType = "struct { Hash string; CreatedAt string; UpdatedAt string; *structs.Alias }";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<Intention>> s_writeList =
        JsonLists.Writer<Intention>(RecordJson.Write);

    /// <summary>Reads a single intention. The response has no query metadata.</summary>
    private readonly ReadRoute<IntentionQueryRequest, IndexedIntentions> _get = ReadRoute.Create(
        services.Fetch(IntentionMethods.Get), new ReadStyle(NamespaceCheck.None, MetaHeaders.None) { RenderError = RenderGetErrorAsync },
        render: static (response, _, found) => response.JsonAsync(found.Intentions![0], RecordJson.Write));

    public void Map(RouteTable routes)
    {
        var list = ReadRoute.Create(
            services.Fetch(IntentionMethods.List), ReadStyle.Namespaced,
            render: static (response, _, found) => response.JsonListAsync(found.Intentions ?? [], s_writeList));
        routes.Add("/v1/connect/intentions", "GET,POST", exchange =>
            HttpMethods.IsPost(exchange.Method) ? CreateAsync(exchange) : list.HandleAsync(exchange));
        routes.Add("/v1/connect/intentions/", "GET,PUT,DELETE", OneAsync);
        routes.Add("/v1/connect/intentions/exact", "GET,PUT,DELETE", NamedAsync);
        routes.Read(
            "/v1/connect/intentions/match", cache.Fetch(CacheTypes.IntentionMatch),
            ReadStyle.Discovery with { Namespace = NamespaceCheck.AfterOptions },
            parse: ParseMatch,
            render: static (response, _, found) =>
                response.JsonAsync((response.Query.GetAll("name"), SelectMatches(found, response.Options.ApiVersion)), WriteMatches));
        routes.Read(
            "/v1/connect/intentions/check", services.Fetch(IntentionMethods.Check),
            ReadStyle.Namespaced with { Headers = MetaHeaders.None },
            parse: ParseCheck,
            render: static (response, _, decision) => response.JsonAsync(decision, RecordJson.Write));
    }

    private ValueTask OneAsync(HttpExchange exchange)
    {
        if (HttpMethods.IsPut(exchange.Method)) return UpdateAsync(exchange);
        return HttpMethods.IsGet(exchange.Method)
            ? _get.HandleAsync(exchange, new IntentionQueryRequest { IntentionId = exchange.Argument })
            : DeleteAsync(exchange, new Intention { Id = exchange.Argument });
    }

    private ValueTask NamedAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return default;
        bool isRead = HttpMethods.IsGet(exchange.Method);
        if (Names(exchange, mayBeEmpty: isRead) is not { } names) return default;
        if (isRead) return _get.HandleAsync(exchange, new IntentionQueryRequest { Exact = names });
        var named = new Intention
        {
            SourceNamespace = names.SourceNamespace,
            SourceName = names.SourceName,
            SourcePeer = names.SourcePeer,
            DestinationNamespace = names.DestinationNamespace,
            DestinationName = names.DestinationName,
        };
        return HttpMethods.IsPut(exchange.Method) ? UpsertAsync(exchange, named) : DeleteAsync(exchange, named);
    }

    /// <summary>Creates an intention. Unlike other endpoints, this one returns a 500 for a body that cannot be decoded.</summary>
    private async ValueTask CreateAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return;
        (Intention intention, string error) = await ReadBodyAsync(exchange);
        if (error.Length > 0)
        {
            exchange.Error($"Failed to decode request body: {error}");
            return;
        }

        if ((Foreign("SourceNS", intention.SourceNamespace) ?? Foreign("DestinationNS", intention.DestinationNamespace)) is { } foreign)
        {
            exchange.BadRequest(foreign);
            return;
        }

        exchange.Respond(await ApplyAsync(exchange, IntentionRequest.Create, intention), JsonParts.WriteId);
    }

    private async ValueTask UpdateAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return;
        string id = exchange.Argument;
        (Intention intention, string error) = await ReadBodyAsync(exchange);
        if (error.Length > 0) exchange.BadRequest($"{DecodeFailed}: {error}");
        else exchange.Respond(await ApplyAsync(exchange, IntentionRequest.Update, intention with { Id = id }), JsonParts.WriteId);
    }

    /// <param name="named">Supplies the source and destination names, which override the names in the body.</param>
    private async ValueTask UpsertAsync(HttpExchange exchange, Intention named)
    {
        (Intention intention, string error) = await ReadBodyAsync(exchange);
        if (error.Length > 0)
        {
            exchange.BadRequest($"{DecodeFailed}: {error}");
            return;
        }

        Respond(exchange, await ApplyAsync(exchange, IntentionRequest.Upsert, intention with
        {
            Id = "",
            SourceNamespace = named.SourceNamespace,
            SourceName = named.SourceName,
            SourcePeer = named.SourcePeer,
            DestinationNamespace = named.DestinationNamespace,
            DestinationName = named.DestinationName,
        }));
    }

    private async ValueTask DeleteAsync(HttpExchange exchange, Intention intention) =>
        Respond(exchange, await ApplyAsync(exchange, IntentionRequest.Delete, intention));

    private static void Respond(HttpExchange exchange, RpcResult<string> result)
    {
        if (result.Error is { } error) ConfigEntryEndpoint.RespondError(exchange, error);
        else exchange.RespondTrue(result);
    }

    private ValueTask<RpcResult<string>> ApplyAsync(HttpExchange exchange, string op, Intention intention) => services.WriteAsync(
        exchange,
        IntentionMethods.Apply,
        new IntentionRequest { Datacenter = exchange.Datacenter(), Op = op, Intention = intention, Token = exchange.Token() });

    private static ValueTask RenderGetErrorAsync(ReadResponse response, string error)
    {
        if (IntentionMethods.IsNotFound(error)) return response.NotFoundAsync(error);
        return IntentionMethods.IsMalformedId(error) ? response.BadRequestAsync(error) : response.ErrorAsync(error);
    }

    private static bool ParseMatch(HttpExchange exchange, IntentionQueryRequest request)
    {
        if (Single(exchange, "by") is not { } by) return false;
        if (by is not (IntentionQueryMatch.Source or IntentionQueryMatch.Destination))
        {
            exchange.Error("'by' parameter must be one of 'source' or 'destination'");
            return false;
        }

        IReadOnlyList<string> names = exchange.Query.GetAll("name");
        if (names.Count == 0)
        {
            exchange.Error("required query parameter 'name' not set");
            return false;
        }

        var entries = new List<IntentionMatchEntry>(names.Count);
        foreach (string name in names)
        {
            if (Split(exchange, "name", name) is not { } entry) return false;
            entries.Add(entry);
        }

        request.Match = new IntentionQueryMatch(by, entries);
        request.KnowsNewerConditions = request.KnowsPeers = true;
        return true;
    }

    private static bool ParseCheck(HttpExchange exchange, IntentionQueryRequest request)
    {
        string type = exchange.Query.Get("source-type") ?? SourceIntention.Consul;
        if (Single(exchange, "source") is not { } source || Single(exchange, "destination") is not { } destination) return false;
        // Only sources of type "consul" have names of the form namespace/name.
        IntentionMatchEntry? caller = type == SourceIntention.Consul
            ? Split(exchange, "source", source) : new IntentionMatchEntry("", source);
        if (caller is null || Split(exchange, "destination", destination) is not { } called) return false;
        request.Check = new IntentionQueryCheck(caller.Namespace, caller.Name, called.Namespace, called.Name, type);
        return true;
    }

    /// <summary>Parses the source and destination from the query string. Returns null if an error response has been set.</summary>
    private static IntentionQueryExact? Names(HttpExchange exchange, bool mayBeEmpty)
    {
        if (Single(exchange, "source", mayBeEmpty) is not { } source || Single(exchange, "destination", mayBeEmpty) is not { } destination)
            return null;
        if (Split(exchange, "source", source) is not { } caller || Split(exchange, "destination", destination) is not { } called)
            return null;
        string prefix = IntentionMethods.PeerPrefix;
        return caller.Namespace.Length > prefix.Length && caller.Namespace.StartsWith(prefix, StringComparison.Ordinal)
            ? new IntentionQueryExact("", caller.Name, called.Namespace, called.Name) { SourcePeer = caller.Namespace[prefix.Length..] }
            : new IntentionQueryExact(caller.Namespace, caller.Name, called.Namespace, called.Name);
    }

    private static string? Single(HttpExchange exchange, string parameter, bool mayBeEmpty = true)
    {
        if (exchange.Query.GetAll(parameter) is [var value] && (mayBeEmpty || value.Length > 0)) return value;
        exchange.Error($"required query parameter '{parameter}' not set");
        return null;
    }

    /// <summary>Splits a name into namespace and service name. Returns null if an error response has been set.</summary>
    private static IntentionMatchEntry? Split(HttpExchange exchange, string parameter, string text)
    {
        string[] parts = text.Split('/', 3);
        if (parts.Length < 3) return parts.Length == 1 ? new IntentionMatchEntry("", text) : new IntentionMatchEntry(parts[0], parts[1]);
        exchange.Error($"{parameter} {GoText.Quote(text)} is invalid: input can contain at most one '/'");
        return null;
    }

    private static async ValueTask<(Intention Intention, string Error)> ReadBodyAsync(HttpExchange exchange)
    {
        if (!JsonInput.TryParse(await exchange.ReadBodyAsync(), out JsonElement root, out string error)) return (new Intention(), error);
        var fields = new JsonFields(root, BodyType);
        Intention intention = IntentionInput.Read(fields);
        return (intention, fields.Finish() ?? "");
    }

    private static string? Foreign(string field, string name) =>
        name.Length == 0 || name.Equals(Intention.DefaultNamespace, StringComparison.OrdinalIgnoreCase)
            ? null : $"Invalid {field}({name}): Namespaces is a Consul Enterprise feature";

    private static IReadOnlyList<IReadOnlyList<Intention>?> SelectMatches(IndexedIntentionMatches found, ApiVersion version) =>
        version.MatchesPeerIntentions ? found.Matches ?? [] :
        [
            .. from match in found.Matches ?? []
               let local = match?.Where(static intention => intention.SourcePeer.Length == 0).ToArray()
               select local is [] ? null : local,
        ];

    /// <summary>Writes the matches, keyed by the names exactly as the client sent them.</summary>
    private static void WriteMatches(
        Utf8JsonWriter writer, (IReadOnlyList<string> Names, IReadOnlyList<IReadOnlyList<Intention>?> Matches) found)
    {
        var byName = new SortedDictionary<string, IReadOnlyList<Intention>?>(StringComparer.Ordinal);
        for (int i = 0; i < found.Names.Count; i++) byName[found.Names[i]] = found.Matches[i];
        writer.WriteStartObject();
        foreach ((string name, IReadOnlyList<Intention>? intentions) in byName)
        {
            writer.WritePropertyName(name);
            if (intentions is null) writer.WriteNullValue();
            else s_writeList(writer, intentions);
        }

        writer.WriteEndObject();
    }
}
