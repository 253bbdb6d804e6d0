using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/config</c>: configuration entries.</summary>
internal sealed class ConfigEntryEndpoint(RpcServices services)
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<IConfigEntry>> s_writeList =
        ReadAnswers.ListWriter<IConfigEntry>(ConfigEntryJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/config", "PUT", ApplyAsync);
        routes.Add(
            "/v1/config/", "GET,DELETE",
            exchange => HttpMethods.IsDelete(exchange.Method) ? DeleteAsync(exchange) : ReadAsync(exchange));
    }

    private async ValueTask ApplyAsync(HttpExchange exchange)
    {
        if (!ConfigEntryInput.TryRead(await exchange.ReadBodyAsync(), out IConfigEntry? entry, out string error))
        {
            exchange.BadRequest("Request decoding failed: " + error);
            return;
        }

        if (exchange.RefusesNamespace()) return;
        string op = ConfigEntryRequest.Upsert;
        if (exchange.Query.Get("cas") is { Length: > 0 } cas)
        {
            if (!ulong.TryParse(cas, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index))
            {
                exchange.Error($"strconv.ParseUint: parsing {GoText.Quote(cas)}: invalid syntax");
                return;
            }

            op = ConfigEntryRequest.UpsertCas;
            entry = entry.WithIndexes(0, index);
        }

        RpcResult<bool> result = await services.CallAsync(ConfigEntryMethods.Apply, Request(exchange, op, entry));
        if (result.Error is { } refused) exchange.Error(refused);
        else exchange.JsonBool(result.Value);
    }

    private ValueTask ReadAsync(HttpExchange exchange)
    {
        var request = new ConfigEntryQuery();
        if (!exchange.TryParseQueryOptions(request) || exchange.RefusesNamespace()) return default;
        (request.Kind, string? name) = Split(exchange.Argument);
        request.Name = name ?? "";
        if (ConfigEntryRules.LaterKind(request.Kind) is { } unsupported)
        {
            exchange.Text(StatusCodes.Status400BadRequest, unsupported);
            return default;
        }

        return name is null ? ListAsync(exchange, request) : GetAsync(exchange, request);
    }

    private async ValueTask GetAsync(HttpExchange exchange, ConfigEntryQuery request)
    {
        RpcResult<IConfigEntry?> result = await exchange.ReadAsync(services, ConfigEntryMethods.Get, request);
        if (result.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        exchange.SetMeta(result.Meta, effectiveConsistency: false);
        if (result.Value is { } entry) exchange.Json(entry, ConfigEntryJson.Write);
        else exchange.NotFound($"Config entry not found for {GoText.Quote(request.Kind)} / {GoText.Quote(request.Name)}");
    }

    private async ValueTask ListAsync(HttpExchange exchange, ConfigEntryQuery request)
    {
        // Filter on the agent, because Consul 1.10 servers do not filter config entries.
        Selectable<IConfigEntry> selectors = ListSelectors.ConfigEntry(request.Kind);
        if (!FilterExpression.TryCompile(request.Filter, selectors, out Predicate<IConfigEntry>? test, out string fault))
        {
            exchange.Error(fault);
            return;
        }

        RpcResult<ConfigEntryList> result = await exchange.ReadAsync(services, ConfigEntryMethods.List, request);
        if (result.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        exchange.SetMeta(result.Meta, effectiveConsistency: false);
        if (await exchange.FilterAsync(result.Value.Entries, test) is { } entries) await exchange.JsonListAsync(entries, s_writeList);
    }

    private async ValueTask DeleteAsync(HttpExchange exchange)
    {
        (string kind, string? name) = Split(exchange.Argument);
        if (name is null)
        {
            exchange.Text(StatusCodes.Status404NotFound, "Must provide both a kind and name to delete");
            return;
        }

        if (ConfigEntryRules.Create(kind, name) is not { } entry)
        {
            exchange.Text(StatusCodes.Status400BadRequest, ConfigEntryRules.InvalidKind(kind));
            return;
        }

        if (exchange.RefusesNamespace()) return;
        RpcResult<bool> result = await services.CallAsync(ConfigEntryMethods.Delete, Request(exchange, ConfigEntryRequest.Delete, entry));
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(0, static (writer, _) => WriteNothing(writer));
    }

    /// <summary>Splits the path at the first slash, because names may contain slashes.</summary>
    private static (string Kind, string? Name) Split(string path)
    {
        int slash = path.IndexOf('/', StringComparison.Ordinal);
        return slash < 0 ? (path, null) : (path[..slash], path[(slash + 1)..]);
    }

    private static ConfigEntryRequest Request(HttpExchange exchange, string op, IConfigEntry entry) =>
        new() { Datacenter = exchange.Datacenter(), Op = op, Entry = entry, Token = exchange.Token() };

    private static void WriteNothing(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteEndObject();
    }
}
