using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/token</c>, <c>/v1/acl/tokens</c> and <c>/v1/acl/bootstrap</c>.</summary>
internal sealed class AclTokenEndpoint(RpcServices services)
    : AclObjectEndpoint(services, "/v1/acl/token", "/v1/acl/tokens", "token ID")
{
    private const string Clone = "/clone";
    private const string DecodeFault = "Token decoding failed";
    private const string TypeName = "structs.ACLToken";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<TokenStub>> s_writeList =
        ReadAnswers.ListWriter<TokenStub>(RecordJson.Write);

    public override void Map(RouteTable routes)
    {
        base.Map(routes);
        routes.Add("/v1/acl/bootstrap", "PUT", BootstrapAsync);
        routes.Add("/v1/acl/token/self", "GET", SelfAsync);
    }

    protected override ValueTask ListAsync(HttpExchange exchange)
    {
        var request = new TokenListRequest
        {
            IncludeLocal = true,
            IncludeGlobal = true,
            Policy = exchange.Query.Get("policy") ?? "",
            Role = exchange.Query.Get("role") ?? "",
            AuthMethod = exchange.Query.Get("authmethod") ?? "",
        };
        string service = exchange.Query.Get("servicename") ?? "";
        return AnswerListAsync(
            exchange, AclTokenMethods.List, request, s_writeList,
            service.Length == 0 ? null : token => token.ServiceIdentities?.Any(each => each.ServiceName == service) == true);
    }

    protected override ValueTask ReadAsync(HttpExchange exchange, string id) =>
        ReadAsync(exchange, new TokenGetRequest { TokenId = id, TokenIdType = TokenGetRequest.Accessor });

    private async ValueTask BootstrapAsync(HttpExchange exchange)
    {
        var request = new TokenBootstrapRequest { Datacenter = exchange.Options.Datacenter };
        // Newer clients may supply the bootstrap secret; older clients send no body.
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
        if (!body.IsEmpty)
        {
            if (!JsonInput.TryParse(body, out JsonElement root, out string error))
            {
                exchange.BadRequest("Request decode failed: " + error);
                return;
            }

            JsonFields fields = new JsonFields(root, "structs.ACLInitialTokenBootstrapRequest").Lenient();
            request.BootstrapSecret = fields.String("BootstrapSecret");
            if (fields.Finish() is { } fault)
            {
                exchange.BadRequest("Request decode failed: " + fault);
                return;
            }
        }

        RpcResult<AclToken> result = await Services.CallAsync(AclTokenMethods.Bootstrap, request);
        if (AclTokenMethods.IsBootstrapDone(result.Error ?? ""))
            exchange.Error($"{AccessErrors.PermissionDenied}: {result.Error}");
        else if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(new BootstrapAnswer { Id = result.Value.SecretId, Token = result.Value }, RecordJson.Write);
    }

    /// <summary>Reads the request's own token. This requires only the token's secret, and no ACL permission.</summary>
    private ValueTask SelfAsync(HttpExchange exchange) =>
        ReadAsync(exchange, new TokenGetRequest { TokenId = exchange.Token(), TokenIdType = TokenGetRequest.Secret });

    private async ValueTask ReadAsync(HttpExchange exchange, TokenGetRequest request)
    {
        if (!exchange.TryPrepare(request)) return;
        RpcResult<TokenResponse> result = await exchange.ReadAsync(Services, AclTokenMethods.Read, request);
        if (!exchange.Succeeds(result)) return;
        if (result.Value.Token is { } token) exchange.Json(token, RecordJson.Write);
        else exchange.Error(AccessErrors.NotFound);
    }

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (id?.EndsWith(Clone, StringComparison.Ordinal) == true)
        {
            await CloneAsync(exchange, id[..^Clone.Length]);
            return;
        }

        if (exchange.RefusesNamespace()) return;
        (bool isRead, AclToken token) = await exchange.ReadAsync(DecodeFault, TypeName, RecordInput.AclToken);
        if (!isRead) return;
        if (id is not null && token.AccessorId.Length > 0 && token.AccessorId != id)
        {
            exchange.BadRequest("Token Accessor ID in URL and payload do not match");
            return;
        }

        if (id is not null) token = token with { AccessorId = id };
        exchange.Answer(await Services.CallAsync(AclTokenMethods.Set, Request(exchange, token, create: id is null)), RecordJson.Write);
    }

    private async ValueTask CloneAsync(HttpExchange exchange, string accessor)
    {
        if (exchange.RefusesNamespace()) return;
        (bool isRead, AclToken token) = await exchange.ReadAsync(DecodeFault, TypeName, RecordInput.AclToken);
        if (!isRead) return;
        TokenSetRequest request = Request(exchange, token with { AccessorId = accessor }, create: false);
        exchange.Answer(await Services.CallAsync(AclTokenMethods.Clone, request), RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RefusesNamespace()) return;
        var request = new TokenDeleteRequest { Datacenter = exchange.Options.Datacenter, TokenId = id, Token = exchange.Token() };
        exchange.AnswerDeletion(await Services.CallAsync(AclTokenMethods.Delete, request));
    }

    private static TokenSetRequest Request(HttpExchange exchange, AclToken token, bool create) => new()
    {
        Datacenter = exchange.Options.Datacenter,
        AclToken = token,
        Create = create,
        Token = exchange.Token(),
    };
}
