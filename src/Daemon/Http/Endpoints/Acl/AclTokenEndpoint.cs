using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/token</c>, <c>/v1/acl/tokens</c> and <c>/v1/acl/bootstrap</c>.</summary>
internal sealed class AclTokenEndpoint(RpcServices services)
    : AclObjectEndpoint(services, "/v1/acl/token", "/v1/acl/tokens", "token")
{
    private const string Clone = "/clone";
    private const string DecodeError = "Token decoding failed";
    private const string TypeName = "structs.ACLToken";

    private readonly ReadRoute<TokenGetRequest, TokenResponse> _read = ReadRoute.Create(
        services.Fetch(AclTokenMethods.Read), ReadStyle.Acl, render: RenderAsync);

    /// <summary>Callers confuse accessor IDs with secrets.</summary>
    protected override PathArgument Argument => PathArgument.Secret;

    public override void Map(RouteTable routes)
    {
        base.Map(routes);
        routes.Add("/v1/acl/bootstrap", "PUT", BootstrapAsync, new() { IsUnsafeToRetry = true });
        // Reading the request's own token requires only the token's secret, and no ACL permission.
        routes.Add("/v1/acl/token/self", "GET", exchange =>
            _read.HandleAsync(exchange, new TokenGetRequest { TokenId = exchange.Token(), TokenIdType = TokenGetRequest.Secret }));
    }

    protected override HttpHandler CreateListHandler() =>
        ReadRoute.Create(Services.Fetch(AclTokenMethods.List), ReadStyle.Acl, parse: ParseList, render: RenderListAsync).HandleAsync;

    protected override HttpHandler CreateReadHandler() => exchange => _read.HandleAsync(exchange, new TokenGetRequest
    {
        TokenId = exchange.Argument,
        TokenIdType = TokenGetRequest.Accessor,
        Expanded = exchange.Query.Get("expanded") is { } text && FlagParsers.TryParseBool(text, out bool isExpanded) && isExpanded,
    });

    private static ValueTask RenderAsync(ReadResponse response, TokenGetRequest request, TokenResponse found)
    {
        if (found.Token is not { } token)
        {
            bool explains = request.TokenIdType == TokenGetRequest.Accessor && response.Options.ApiVersion.ReportsMissingAclObjects;
            return response.ErrorAsync(explains ? AccessErrors.MissingToken : AccessErrors.NotFound);
        }

        if (found.ResolvedByAgent.Length == 0)
            return response.JsonAsync(token, AclJson.CreateWriter<AclToken>(response.Options, RecordJson.Write));
        var expanded = new ExpandedToken
        {
            Token = token,
            ExpandedPolicies = found.ExpandedPolicies ?? [],
            ExpandedRoles = found.ExpandedRoles ?? [],
            AgentAclDefaultPolicy = found.AgentAclDefaultPolicy,
            AgentAclDownPolicy = found.AgentAclDownPolicy,
            ResolvedByAgent = found.ResolvedByAgent,
        };
        return response.JsonAsync(expanded, AclJson.CreateWriter<ExpandedToken>(response.Options, RecordJson.Write));
    }

    private static bool ParseList(HttpExchange exchange, TokenListRequest request)
    {
        request.IncludeLocal = true;
        request.IncludeGlobal = true;
        request.Policy = exchange.Query.Get("policy") ?? "";
        request.Role = exchange.Query.Get("role") ?? "";
        request.AuthMethod = exchange.Query.Get("authmethod") ?? "";
        request.ServiceName = exchange.Query.Get("servicename") ?? "";
        int filters = request.CountLinkFilters() + (request.ServiceName.Length > 0 ? 1 : 0);
        if (filters <= 1 || !exchange.Options.ApiVersion.AllowsOneTokenFilter) return true;
        exchange.Error("can only filter by one of policy, role, serviceName, or methodName at a time");
        return false;
    }

    private static ValueTask RenderListAsync(ReadResponse response, TokenListRequest request, IReadOnlyList<TokenStub> tokens)
    {
        // Older servers ignore the service filter.
        if (request.ServiceName.Length > 0) tokens = [.. tokens.Where(token => token.RepresentsService(request.ServiceName))];
        return response.JsonListAsync(tokens, JsonLists.Writer(AclJson.CreateWriter<TokenStub>(response.Options, RecordJson.Write)));
    }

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
            if (fields.Finish() is { } problem)
            {
                exchange.BadRequest("Request decode failed: " + problem);
                return;
            }
        }

        RpcResult<AclToken> result = await Services.CallAsync(AclTokenMethods.Bootstrap, request);
        if (AclTokenMethods.IsBootstrapDone(result.Error ?? ""))
            exchange.Error($"{AccessErrors.PermissionDenied}: {result.Error}");
        else if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(new BootstrapResponse { Id = result.Value.SecretId, Token = result.Value }, RecordJson.Write);
    }

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (id?.EndsWith(Clone, StringComparison.Ordinal) == true)
        {
            await CloneAsync(exchange, id[..^Clone.Length]);
            return;
        }

        if (exchange.RejectsNamespace()) return;
        (bool isRead, AclToken token) = await exchange.DecodeAsync(DecodeError, TypeName, RecordInput.AclToken, ignored: "Name");
        if (!isRead || RejectsTemplatedPolicies(exchange, token.TemplatedPolicies)) return;
        if (id is not null && token.AccessorId.Length > 0 && token.AccessorId != id)
        {
            exchange.BadRequest("Token Accessor ID in URL and payload do not match");
            return;
        }

        if (id is not null) token = token with { AccessorId = id };
        TokenSetRequest request = Request(exchange, token, create: id is null);
        exchange.RespondAcl(await Services.WriteAsync(exchange, AclTokenMethods.Set, request), RecordJson.Write);
    }

    private async ValueTask CloneAsync(HttpExchange exchange, string accessor)
    {
        if (exchange.RejectsNamespace()) return;
        (bool isRead, AclToken token) = await exchange.DecodeAsync(DecodeError, TypeName, RecordInput.AclToken, ignored: "Name");
        if (!isRead) return;
        TokenSetRequest request = Request(exchange, token with { AccessorId = accessor }, create: false);
        exchange.RespondAcl(await Services.WriteAsync(exchange, AclTokenMethods.Clone, request), RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RejectsNamespace()) return;
        var request = new TokenDeleteRequest { Datacenter = exchange.Options.Datacenter, TokenId = id, Token = exchange.Token() };
        RespondDeleted(exchange, await Services.WriteAsync(exchange, AclTokenMethods.Delete, request));
    }

    private static TokenSetRequest Request(HttpExchange exchange, AclToken token, bool create) =>
        new() { Datacenter = exchange.Options.Datacenter, AclToken = token, Create = create, Token = exchange.Token() };
}
