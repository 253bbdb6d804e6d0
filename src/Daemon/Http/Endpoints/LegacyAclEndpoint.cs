using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>The legacy ACL endpoints under <c>/v1/acl/</c>. They always target the primary datacenter.</summary>
internal sealed class LegacyAclEndpoint(RpcServices services, string primary)
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<LegacyAcl>> s_writeList =
        ReadAnswers.ListWriter<LegacyAcl>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/acl/create", "PUT", exchange => SetAsync(exchange, update: false));
        routes.Add("/v1/acl/update", "PUT", exchange => SetAsync(exchange, update: true));
        routes.Add("/v1/acl/destroy/", "PUT", DestroyAsync);
        routes.Add("/v1/acl/info/", "GET", InfoAsync);
        routes.Add("/v1/acl/clone/", "PUT", CloneAsync);
        routes.Add("/v1/acl/list", "GET", ListAsync);
    }

    private async ValueTask SetAsync(HttpExchange exchange, bool update)
    {
        var token = new LegacyAcl { Type = AclToken.Client };
        // The body is read only if the request has a Content-Length.
        if (exchange.ContentLength > 0 && !TryRead(exchange, await exchange.ReadBodyAsync(), out token)) return;
        if (update && token.Id.Length == 0) exchange.Text(StatusCodes.Status400BadRequest, "ACL ID must be set");
        else await ApplyAsync(exchange, token);
    }

    private async ValueTask DestroyAsync(HttpExchange exchange)
    {
        if (IsMissing(exchange)) return;
        LegacyAclRequest request = Request(exchange, LegacyAclRequest.Delete, new LegacyAcl { Id = exchange.Argument });
        exchange.AnswerDeletion(await services.CallAsync(LegacyAclMethods.Apply, request));
    }

    private async ValueTask InfoAsync(HttpExchange exchange)
    {
        var request = new LegacyAclGetRequest();
        if (!TryPrepare(exchange, request) || IsMissing(exchange)) return;
        request.Acl = exchange.Argument;
        RpcResult<LegacyAcl?> result = await exchange.ReadAsync(services, LegacyAclMethods.Get, request);
        if (exchange.Succeeds(result)) exchange.Json(result.Value is { } token ? [token] : [], s_writeList);
    }

    private async ValueTask CloneAsync(HttpExchange exchange)
    {
        var request = new LegacyAclGetRequest();
        if (!TryPrepare(exchange, request) || IsMissing(exchange)) return;
        request.Acl = exchange.Argument;
        RpcResult<LegacyAcl?> result = await services.CallAsync(LegacyAclMethods.Get, request);
        if (!exchange.Succeeds(result)) return;
        if (result.Value is { } source) await ApplyAsync(exchange, source with { Id = "" });
        else exchange.Error(AccessErrors.PermissionDenied);
    }

    private async ValueTask ListAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!TryPrepare(exchange, request)) return;
        RpcResult<IReadOnlyList<LegacyAcl>> result = await exchange.ReadAsync(services, LegacyAclMethods.List, request);
        if (exchange.Succeeds(result)) await exchange.JsonListAsync(result.Value, s_writeList);
    }

    private async ValueTask ApplyAsync(HttpExchange exchange, LegacyAcl token)
    {
        RpcResult<string> result = await services.CallAsync(LegacyAclMethods.Apply, Request(exchange, LegacyAclRequest.Set, token));
        if (result.Error is null) await RulesWarnings.AddAsync(exchange, token.Rules, AccessRules.OldSyntax);
        exchange.Answer(result, JsonParts.WriteId);
    }

    private LegacyAclRequest Request(HttpExchange exchange, string operation, LegacyAcl token) =>
        new() { Datacenter = primary, Op = operation, Acl = token, Token = exchange.Token() };

    private bool TryPrepare(HttpExchange exchange, QueryRequest request)
    {
        if (!exchange.TryParseQueryOptions(request)) return false;
        request.Datacenter = primary;
        return true;
    }

    private static bool IsMissing(HttpExchange exchange)
    {
        if (!exchange.ArgumentIsEmpty) return false;
        exchange.Text(StatusCodes.Status400BadRequest, "Missing ACL");
        return true;
    }

    private static bool TryRead(HttpExchange exchange, ReadOnlyMemory<byte> body, out LegacyAcl token)
    {
        token = new LegacyAcl();
        if (JsonInput.TryParse(body, out JsonElement root, out string error))
        {
            var fields = new JsonFields(root, "structs.ACL");
            token = RecordInput.LegacyAcl(fields);
            if (!fields.Has("Type")) token = token with { Type = AclToken.Client };
            error = fields.Finish() ?? "";
        }

        if (error.Length > 0) exchange.Text(StatusCodes.Status400BadRequest, "Request decode failed: " + error);
        return error.Length == 0;
    }
}
