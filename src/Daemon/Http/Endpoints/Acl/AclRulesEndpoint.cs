using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Acl.Rules;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>/v1/acl/rules/translate</c> and <c>/v1/internal/acl/authorize</c>: the ACL endpoints that the agent evaluates locally.
/// </summary>
/// <param name="tokens">Resolves tokens to their permissions.</param>
internal sealed class AclRulesEndpoint(RpcServices services, ITokenResolver tokens)
{
    private const int QuestionsMax = 64;

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<AccessCheckResult>> s_writeResults =
        JsonLists.Writer<AccessCheckResult>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/acl/rules/translate", "POST", TranslateAsync, new() { SkipsAudit = true });
        routes.Add("/v1/acl/rules/translate/", "GET", TranslateTokenAsync, new() { Argument = PathArgument.Secret });
        routes.Add("/v1/internal/acl/authorize", "POST", AuthorizeAsync, new() { SkipsAudit = true });
    }

    private async ValueTask TranslateAsync(HttpExchange exchange)
    {
        ResolvedToken caller = await tokens.ResolveAsync(exchange.Token());
        string? rejection = caller.Error ?? (caller.Authorizer.MayRead(AccessResource.Acl) ? null : AccessErrors.PermissionDenied);
        if (rejection is not null)
        {
            exchange.Error(rejection);
            return;
        }

        string rules = Encoding.UTF8.GetString((await exchange.ReadBodyAsync()).Span);
        if (!RuleTranslator.TryTranslate(rules, out string translated, out string error)) exchange.BadRequest(error);
        else Respond(exchange, translated);
    }

    private async ValueTask TranslateTokenAsync(HttpExchange exchange)
    {
        if (!exchange.RequireArgumentOrBadRequest("Missing token ID")) return;
        var request = new TokenGetRequest { TokenId = exchange.Argument, TokenIdType = TokenGetRequest.Accessor };
        if (!ReadStyle.Acl.TryParseOptions(exchange, request)) return;
        request.MinQueryIndex = 0;
        RpcResult<TokenResponse> result = await services.ReadAsync(AclTokenMethods.Read, request);
        new ReadResponse(exchange, result.Error is null ? result.Meta : default).WithMeta();
        if (result.Error is { } error) exchange.Error(error);
        else if (result.Value.Token is not { } token) exchange.Error(AccessErrors.NotFound);
        else if (token.Rules.Length == 0) exchange.Error("The specified token does not have any rules set");
        else if (!RuleTranslator.TryTranslate(token.Rules, out string translated, out string problem))
            exchange.Error("Failed to parse legacy rules: " + problem);
        else Respond(exchange, translated);
    }

    private static void Respond(HttpExchange exchange, string rules)
    {
        if (rules.Length == 0) exchange.Empty();
        else exchange.Text(StatusCodes.Status200OK, rules);
    }

    private async ValueTask AuthorizeAsync(HttpExchange exchange)
    {
        if (!TryRead(await exchange.ReadBodyAsync(), out IReadOnlyList<AccessCheck> checks, out string error))
        {
            exchange.BadRequest("Failed to decode request body: " + error);
            return;
        }

        if (checks.Count > QuestionsMax)
        {
            exchange.BadRequest($"Refusing to process more than {QuestionsMax} authorizations at once");
            return;
        }

        IReadOnlyList<AccessCheckResult> results = [];
        string datacenter = exchange.Datacenter();
        bool isElsewhere = datacenter.Length > 0 && datacenter != exchange.Options.Datacenter;
        if (checks.Count > 0 && isElsewhere)
        {
            // Only the target datacenter's servers can resolve its local tokens.
            var request = new AccessChecksRequest
            {
                Datacenter = datacenter,
                Token = exchange.Token(),
                AllowStale = true,
                Requests = checks,
            };
            exchange.Respond(await services.CallAsync(AclTokenMethods.Authorize, request), s_writeResults);
            return;
        }

        if (checks.Count > 0)
        {
            ResolvedToken caller = await tokens.ResolveAsync(exchange.Token());
            if (caller.Error is { } unknown)
            {
                exchange.Error(unknown);
                return;
            }

            if (AccessChecks.Evaluate(caller.Authorizer, checks, out results) is { } problem)
            {
                exchange.BadRequest(problem);
                return;
            }
        }

        exchange.Json(results, s_writeResults);
    }

    private static bool TryRead(ReadOnlyMemory<byte> body, out IReadOnlyList<AccessCheck> checks, out string error)
    {
        checks = [];
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        if (root.ValueKind is not (JsonValueKind.Array or JsonValueKind.Null))
        {
            error = $"json: cannot unmarshal {JsonFields.KindName(root)} into Go value of type []structs.ACLAuthorizationRequest";
            return false;
        }

        var read = new List<AccessCheck>();
        foreach (JsonElement item in root.ValueKind == JsonValueKind.Null ? [] : root.EnumerateArray().ToArray())
        {
            var fields = new JsonFields(item, "structs.ACLAuthorizationRequest");
            read.Add(RecordInput.AccessCheck(fields));
            if (fields.Finish() is not { } problem) continue;
            error = problem;
            return false;
        }

        checks = read;
        return true;
    }
}
