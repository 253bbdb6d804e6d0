using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>/v1/kv-history/</c>, <c>/v1/kv-rollback/</c> and <c>/v1/operator/kv-history</c>. These are separate from <c>/v1/kv/</c>, where Consul
/// would ignore an unknown parameter and return the current value.
/// </summary>
internal sealed class KvHistoryEndpoint(RpcServices services)
{
    private const string MissingKey = "Missing key name";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<KvHistoryRule>> s_writeRules =
        JsonLists.Writer<KvHistoryRule>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<KvVersion>> s_writeVersions =
        JsonLists.Writer<KvVersion>(RecordJson.Write);

    private static readonly KnownParameters s_versionParameters = KnownParameters.BlockingRead.With("recurse", "at", "limit", "keys");
    private static readonly KnownParameters s_entryParameters = KnownParameters.BlockingRead.With("recurse", "at");
    private static readonly KnownParameters s_rollbackParameters = KnownParameters.Forwarded.With("recurse", "at", "cas", "dry-run");

    private static readonly ReadStyle s_style = new(NamespaceCheck.AfterOptions, MetaHeaders.OnSuccess)
    {
        RenderError = static (response, error) =>
            Explain(error) is var (status, text) ? response.TextAsync(status, text) : response.ErrorAsync(error),
    };

    public void Map(RouteTable routes)
    {
        var versions = ReadRoute.Create(
            services.Fetch(KvHistoryMethods.ListVersions), s_style, parse: ParseQuery,
            render: static (response, _, list) => response.JsonListAsync(list, s_writeVersions));
        var entries = ReadRoute.Create(
            services.Fetch(KvHistoryMethods.ReadAt), s_style, parse: ParseQuery,
            render: static (response, _, list) => response.JsonListAsync(list, KvEntryJson.WriteList));
        routes.Add(
            "/v1/kv-history/", "GET,DELETE",
            exchange => HttpMethods.IsDelete(exchange.Method) ? PurgeAsync(exchange)
                : exchange.Query.Has("at") ? ReadAtAsync(exchange, entries) : versions.HandleAsync(exchange),
            new() { SelectParameters = SelectParameters, BlockedWith = ["/v1/kv/"] });
        routes.Add(
            "/v1/kv-rollback/", "PUT", RollBackAsync,
            new() { Parameters = s_rollbackParameters, BlockedWith = ["/v1/kv/"], Audit = HttpAudit.NameArgument("rollback", "key") });
        routes.Read(
            "/v1/operator/kv-history", services.Fetch(KvHistoryMethods.ListRules), s_style,
            traits: new() { Parameters = KnownParameters.BlockingRead, BlockedWith = [] },
            render: static (response, _, rules) => response.JsonListAsync(rules, s_writeRules));
        routes.Add(
            "/v1/operator/kv-history/", "PUT,DELETE", ApplyRuleAsync, new() { Parameters = KnownParameters.Forwarded, BlockedWith = [] });
    }

    private static KnownParameters SelectParameters(HttpExchange exchange) => HttpMethods.IsDelete(exchange.Method)
        ? KnownParameters.Forwarded : exchange.Query.Has("at") ? s_entryParameters : s_versionParameters;

    private static bool ParseQuery(HttpExchange exchange, KvHistoryQuery request)
    {
        if (!KvParameters.TryParsePositive(exchange, "limit", out ulong limit)) return false;
        request.Key = exchange.ArgumentBytes.ToArray();
        request.Recurse = exchange.Query.Has("recurse");
        request.OmitValues = exchange.Query.Has("keys");
        request.Limit = limit;
        return request.Recurse || exchange.RequireArgument(MissingKey);
    }

    private async ValueTask ReadAtAsync(HttpExchange exchange, ReadRoute<KvHistoryQuery, IReadOnlyList<KvRow>> entries)
    {
        var query = new KvHistoryQuery();
        if (!entries.TryParse(exchange, query)) return;
        if (await FindIndexAsync(exchange, (KvHistoryQuery)query.CopyWithoutBlocking()) is not var (at, _)) return;
        query.At = at;
        ReportIndex(exchange, at);
        await entries.ServeAsync(exchange, query);
    }

    /// <summary>
    /// Finds the index that <c>at</c> names. The reads and commands take only indexes, so older servers cannot misread a position.
    /// </summary>
    /// <returns>The index, and the condition under which it stays valid, or 0. Null if an error response has been set.</returns>
    private async ValueTask<(ulong At, ulong Cas)?> FindIndexAsync(HttpExchange exchange, KvHistoryQuery query)
    {
        query.Position = exchange.Query.Get("at") ?? "";
        if (!HistoryPosition.TryParse(query.Position, out HistoryPosition position))
        {
            exchange.Text(StatusCodes.Status400BadRequest, $"Invalid at {GoText.Quote(query.Position)}: must be {HistoryPosition.Forms}");
            return null;
        }

        if (position.Index > 0) return (position.Index, 0);
        RpcResult<KvHistoryIndex> found = await services.CallAsync(KvHistoryMethods.FindIndex, query);
        if (found.Error is not { } error) return (found.Value.At, query.Position == HistoryPosition.Previous ? found.Meta.Index : 0);
        Fail(exchange, error);
        return null;
    }

    private async ValueTask PurgeAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace() || !exchange.RequireArgument(MissingKey)) return;
        // Ignoring one of these would purge less, or more, than the client meant to.
        if (KnownParameters.RejectsOtherCase(exchange, "recurse", "at", "dry-run")) return;
        if (exchange.Query.IsOn("recurse") || exchange.Query.Has("at") || exchange.Query.Has("dry-run"))
            exchange.Text(StatusCodes.Status400BadRequest, "A purge covers all versions of one key: it takes no recurse, at or dry-run");
        else await ApplyAsync(exchange, KvHistoryMethods.Purge, CreateRequest(exchange, KvHistoryRequest.Purge));
    }

    private async ValueTask RollBackAsync(HttpExchange exchange)
    {
        // Ignoring a misspelled dry-run or cas would overwrite keys that the client meant to protect.
        if (s_rollbackParameters.RejectsMisspelling(exchange)) return;
        bool recurse = exchange.Query.IsOn("recurse");
        if (exchange.RejectsNamespace() || (!recurse && !exchange.RequireArgument(MissingKey))) return;
        if (!KvParameters.TryParsePositive(exchange, "cas", out ulong cas)) return;
        if (!exchange.Query.Has("at"))
        {
            exchange.Text(StatusCodes.Status400BadRequest, "Missing at: the index or time to roll back to");
            return;
        }

        KvHistoryRequest request = CreateRequest(exchange, KvHistoryRequest.Rollback);
        var query = new KvHistoryQuery { Datacenter = request.Datacenter, Token = request.Token, Key = request.Key, Recurse = recurse };
        if (await FindIndexAsync(exchange, query) is not var (at, implied)) return;
        request = request with { Recurse = recurse, At = at, Cas = cas > 0 ? cas : implied, DryRun = exchange.Query.Has("dry-run") };
        RpcResult<KvRollbackResult> result = await services.WriteAsync(exchange, KvHistoryMethods.Rollback, request);
        // The first attempt of a replayed request may have found another index.
        if (!result.Meta.Notices.IsReplayed) ReportIndex(exchange, at);
        if (result.Error is { } error) Fail(exchange, error);
        else exchange.Json(result.Value, RecordJson.Write);
    }

    private async ValueTask ApplyRuleAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return;
        KvHistoryRequest request = CreateRequest(exchange, KvHistoryRequest.DeleteRule);
        if (HttpMethods.IsPut(exchange.Method))
        {
            if (ParseLimits(exchange, await exchange.ReadBodyAsync()) is not { } limits) return;
            request = request with { Op = KvHistoryRequest.SetRule, Rule = limits };
        }

        await ApplyAsync(exchange, KvHistoryMethods.ApplyRule, request);
    }

    private async ValueTask ApplyAsync(HttpExchange exchange, WriteMethod<KvHistoryRequest, bool> method, KvHistoryRequest request)
    {
        RpcResult<bool> result = await services.WriteAsync(exchange, method, request);
        if (result.Error is { } error) Fail(exchange, error);
        else exchange.JsonBool(result.Value);
    }

    /// <returns>Null if an error response has been set.</returns>
    private static KvHistoryRule? ParseLimits(HttpExchange exchange, ReadOnlyMemory<byte> body)
    {
        if (JsonInput.TryParse(body.IsEmpty ? "{}"u8.ToArray() : body, out JsonElement root, out string error))
        {
            var fields = new JsonFields(root, nameof(KvHistoryRule));
            var limits = new KvHistoryRule
            {
                MaxVersions = fields.Has("MaxVersions") ? fields.Int32("MaxVersions") : KvHistoryRule.DefaultMaxVersions,
                MaxAgeNs = fields.Has("MaxAge") ? fields.DurationNs("MaxAge") : KvHistoryRule.DefaultMaxAgeNs,
                MaxBytes = fields.Has("MaxBytes") ? fields.Int("MaxBytes") : KvHistoryRule.DefaultMaxBytes,
            };
            if (fields.Finish() is not { } invalid) return limits;
            error = invalid;
        }

        exchange.Text(StatusCodes.Status400BadRequest, "Request decode failed: " + error);
        return null;
    }

    private static KvHistoryRequest CreateRequest(HttpExchange exchange, string op) => new()
    {
        Datacenter = exchange.Datacenter() is { Length: > 0 } datacenter ? datacenter : exchange.Options.Datacenter,
        Op = op,
        Key = exchange.ArgumentBytes.ToArray(),
        Token = exchange.Token(),
    };

    private static void ReportIndex(HttpExchange exchange, ulong at) =>
        exchange.SetHeader(HistoryPosition.IndexHeader, at.ToString(CultureInfo.InvariantCulture));

    private static void Fail(HttpExchange exchange, string error)
    {
        if (Explain(error) is var (status, text)) exchange.Text(status, text);
        else exchange.Error(error);
    }

    /// <returns>Null for errors that are not specific to history.</returns>
    private static (int Status, string Text)? Explain(string error) => error switch
    {
        _ when KvHistoryErrors.IsInvalid(error) => (StatusCodes.Status400BadRequest, error),
        _ when KvHistoryErrors.IsConflict(error) => (StatusCodes.Status409Conflict, error),
        _ when KvHistoryErrors.IsIncomplete(error) => (StatusCodes.Status410Gone, error),
        _ when RpcErrors.IsUnknownMethod(error) => (StatusCodes.Status501NotImplemented, $"KV history needs newer servers: {error}"),
        _ => null,
    };
}
