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
    private const string MissingId = "Missing ACL";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<LegacyAcl>> s_writeList =
        JsonLists.Writer<LegacyAcl>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/acl/create", "PUT", exchange => SetAsync(exchange, update: false), new() { IsUnsafeToRetry = true });
        routes.Add("/v1/acl/update", "PUT", exchange => SetAsync(exchange, update: true));
        routes.Add("/v1/acl/destroy/", "PUT", DestroyAsync, new() { Argument = PathArgument.Secret });
        routes.Read(
            "/v1/acl/info/", services.Fetch(LegacyAclMethods.Get), ReadStyle.Global,
            traits: new() { Argument = PathArgument.Secret },
            parse: ParseId,
            render: static (response, _, token) => response.JsonAsync(token is null ? [] : [token], s_writeList));
        routes.Add("/v1/acl/clone/", "PUT", CloneAsync, new() { Argument = PathArgument.Secret, IsUnsafeToRetry = true });
        routes.Read(
            "/v1/acl/list", services.Fetch(LegacyAclMethods.List), ReadStyle.Global,
            parse: (_, request) =>
            {
                request.Datacenter = primary;
                return true;
            },
            render: static (response, _, tokens) => response.JsonListAsync(tokens, s_writeList));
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
        if (!exchange.RequireArgument(MissingId)) return;
        LegacyAclRequest request = Request(exchange, LegacyAclRequest.Delete, new LegacyAcl { Id = exchange.Argument });
        exchange.RespondTrue(await services.CallAsync(LegacyAclMethods.Apply, request));
    }

    private async ValueTask CloneAsync(HttpExchange exchange)
    {
        var request = new LegacyAclGetRequest();
        if (!exchange.TryParseQueryOptions(request) || !ParseId(exchange, request)) return;
        RpcResult<LegacyAcl?> result = await services.CallAsync(LegacyAclMethods.Get, request);
        new ReadResponse(exchange, result.Error is null ? result.Meta : default).WithMeta();
        if (result is { Error: null, Value: { } source }) await ApplyAsync(exchange, source with { Id = "" });
        else exchange.Error(result.Error ?? AccessErrors.PermissionDenied);
    }

    private async ValueTask ApplyAsync(HttpExchange exchange, LegacyAcl token)
    {
        RpcResult<string> result = await services.CallAsync(LegacyAclMethods.Apply, Request(exchange, LegacyAclRequest.Set, token));
        if (result.Error is null) await RulesWarnings.AddAsync(exchange, token.Rules, AccessRules.OldSyntax);
        exchange.Respond(result, JsonParts.WriteId);
    }

    private LegacyAclRequest Request(HttpExchange exchange, string operation, LegacyAcl token) =>
        new() { Datacenter = primary, Op = operation, Acl = token, Token = exchange.Token() };

    private bool ParseId(HttpExchange exchange, LegacyAclGetRequest request)
    {
        request.Datacenter = primary;
        request.Acl = exchange.Argument;
        return exchange.RequireArgument(MissingId);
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
