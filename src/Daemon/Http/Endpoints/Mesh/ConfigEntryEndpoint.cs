using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Validation;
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
internal sealed class ConfigEntryEndpoint(RpcServices services, ITokenResolver tokens)
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<IConfigEntry>> s_writeList =
        JsonLists.Writer<IConfigEntry>(ConfigEntryJson.Write);

    private static readonly ReadStyle s_style = ReadStyle.Namespaced with { Headers = MetaHeaders.OnSuccess };

    public void Map(RouteTable routes)
    {
        var get = ReadRoute.Create<ConfigEntryQuery, IConfigEntry?>(FetchAsync, s_style, parse: ParseKindAndName, render: RenderEntryAsync);
        var list = ReadRoute.Create<ConfigEntryQuery, ConfigEntryList>(
            FetchListAsync, s_style,
            parse: ParseKindAndName,
            render: static (response, _, found) => response.JsonListAsync(found.Entries, s_writeList));
        routes.Add("/v1/config", "PUT", ApplyAsync);
        routes.Add("/v1/config/", "GET,DELETE", exchange =>
        {
            if (HttpMethods.IsDelete(exchange.Method)) return DeleteAsync(exchange);
            return Split(exchange.Argument).Name is null ? list.HandleAsync(exchange) : get.HandleAsync(exchange);
        }, new() { Argument = PathArgument.CatalogId });
    }

    /// <summary>Responds to a failed write of a config entry or an intention.</summary>
    public static void RespondError(HttpExchange exchange, string error)
    {
        if (ConfigEntryMethods.IsInvalid(error)) exchange.Error(StatusCodes.Status400BadRequest, error);
        else exchange.Error(error);
    }

    private async ValueTask ApplyAsync(HttpExchange exchange)
    {
        if (!ConfigEntryInput.TryRead(await exchange.ReadBodyAsync(), out IConfigEntry? entry, out string error))
        {
            exchange.BadRequest("Request decoding failed: " + error);
            return;
        }

        if (exchange.RejectsNamespace() || RejectsName(exchange, entry.EntryKind, entry.Name)) return;
        if (ConfigEntryKinds.Newer.Contains(entry.EntryKind) && ConfigEntryRules.Check(ConfigEntryRules.Normalize(entry)) is { } invalid)
        {
            if (entry is ExportedServicesConfigEntry && exchange.Options.ApiVersion.ReportsInvalidExportsAs500) exchange.Error(invalid);
            else exchange.BadRequest(invalid);
            return;
        }

        if (KnownParameters.RejectsOtherCase(exchange, "cas")) return;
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

        RpcResult<bool> result = await services.WriteAsync(exchange, ConfigEntryMethods.Apply, Request(exchange, op, entry));
        if (result is { Error: null, Value: true }) AddWarnings(exchange, ConfigEntryRules.Normalize(entry));
        if (result.Error is { } rejection) RespondError(exchange, rejection);
        else exchange.JsonBool(result.Value);
    }

    private static void AddWarnings(HttpExchange exchange, IConfigEntry entry)
    {
        if (InactiveSettings.Describe(entry) is { } inactive) exchange.Warn(inactive);
        foreach (string warning in IneffectiveValues.Find(entry)) exchange.Warn(warning);
    }

    private static bool ParseKindAndName(HttpExchange exchange, ConfigEntryQuery request)
    {
        (request.Kind, string? name) = Split(exchange.Argument);
        request.Name = name ?? "";
        if (ConfigEntryRules.LaterKind(request.Kind) is not { } unsupported) return true;
        exchange.Text(StatusCodes.Status400BadRequest, unsupported);
        return false;
    }

    private static ValueTask RenderEntryAsync(ReadResponse response, ConfigEntryQuery request, IConfigEntry? entry) => entry is null
        ? response.NotFoundAsync($"Config entry not found for {GoText.Quote(request.Kind)} / {GoText.Quote(request.Name)}")
        : response.JsonAsync(entry, ConfigEntryJson.Write);

    private static IConfigEntry WithoutKey(IConfigEntry entry) =>
        entry is InlineCertificateConfigEntry certificate ? certificate with { PrivateKey = "" } : entry;

    /// <summary>The servers send private keys to every token with <c>mesh:read</c>, because the agents of gateways need them.</summary>
    private async ValueTask<bool> HidesKeysAsync(ConfigEntryQuery request) =>
        await tokens.ResolveAsync(request.Token) is not { Error: null } caller || !caller.Authorizer.MayWrite(AccessResource.Mesh);

    private async ValueTask<RpcResult<IConfigEntry?>> FetchAsync(ConfigEntryQuery request)
    {
        RpcResult<IConfigEntry?> found = await services.ReadAsync(ConfigEntryMethods.Get, request);
        return found is { Error: null, Value: InlineCertificateConfigEntry entry } && await HidesKeysAsync(request)
            ? RpcResult<IConfigEntry?>.Ok(WithoutKey(entry), found.Meta) : found;
    }

    /// <summary>Reads the entries and filters them on the agent, because Consul 1.10 servers do not filter config entries.</summary>
    private async ValueTask<RpcResult<ConfigEntryList>> FetchListAsync(ConfigEntryQuery request)
    {
        Selectable<IConfigEntry> selectors = ListSelectors.ConfigEntry(request.Kind);
        if (!FilterExpression.TryCompile(request.Filter, selectors, out Predicate<IConfigEntry>? test, out string invalid))
            return RpcResult<ConfigEntryList>.Fail(invalid);
        RpcResult<ConfigEntryList> all = await services.ReadAsync(ConfigEntryMethods.List, request);
        if (all.Error is not null) return all;
        if (all.Value.Entries.Any(static entry => entry is InlineCertificateConfigEntry) && await HidesKeysAsync(request))
            all = RpcResult<ConfigEntryList>.Ok(all.Value with { Entries = [.. all.Value.Entries.Select(WithoutKey)] }, all.Meta);
        if (test is null) return all;
        RpcResult<IReadOnlyList<IConfigEntry>> selected = await FilterRunner.SelectAsync(all.Value.Entries, test);
        return selected.Error is { } error
            ? RpcResult<ConfigEntryList>.Fail(error) : RpcResult<ConfigEntryList>.Ok(all.Value with { Entries = selected.Value }, all.Meta);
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

        if (exchange.RejectsNamespace() || RejectsName(exchange, kind, name)) return;
        if (KnownParameters.RejectsOtherCase(exchange, "cas")) return;
        string op = ConfigEntryRequest.Delete;
        if (exchange.Query.Get("cas") is { Length: > 0 } cas)
        {
            if (!ulong.TryParse(cas, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index))
            {
                exchange.BadRequest($"cas must be a modify index, not {GoText.Quote(cas)}");
                return;
            }

            op = ConfigEntryRequest.DeleteCas;
            entry = entry.WithIndexes(0, index);
        }

        RpcResult<bool> result = await services.WriteAsync(exchange, ConfigEntryMethods.Delete, Request(exchange, op, entry));
        if (result.Error is { } error) RespondError(exchange, error);
        else if (op == ConfigEntryRequest.DeleteCas) exchange.JsonBool(result.Value);
        else exchange.Json(0, static (writer, _) => WriteNothing(writer));
    }

    /// <summary>The agent checks the name too, because older servers ignore it, and the RPC for a mesh entry has none.</summary>
    private static bool RejectsName(HttpExchange exchange, string kind, string name)
    {
        if (ConfigEntryRules.CheckSingletonName(kind, name) is not { } error) return false;
        exchange.BadRequest(error);
        return true;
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
