using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>/v1/agent/connect/authorize</c>: decides whether a service accepts a connection from the holder of a client certificate. The agent
/// caches the intentions unless <c>http_config.use_cache</c> is false. An intention with L7 permissions or a JWT requirement is a deny.
/// </summary>
/// <param name="allowsByDefault">The default intention policy; null if the ACL default policy decides.</param>
internal sealed class AuthorizeEndpoint(AgentCache cache, AgentAuthorization authorization, bool? allowsByDefault = null)
{
    public void Map(RouteTable routes) => routes.Add("/v1/agent/connect/authorize", "POST", AuthorizeAsync, new() { SkipsAudit = true });

    private async ValueTask AuthorizeAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return;
        (bool isRead, Question question) = await exchange.DecodeAsync("Request decode failed", "structs.ConnectAuthorizeRequest", Read);
        if (!isRead) return;
        (SpiffeService? caller, string? problem) = GetCaller(question);
        if (caller is null)
        {
            exchange.BadRequest(problem!);
            return;
        }

        ResolvedToken bearer = await authorization.ResolveAsync(exchange.Token());
        if (bearer.Error is not null || !bearer.Authorizer.MayWrite(AccessResource.Service, question.Target))
        {
            exchange.Error(bearer.Error ?? AccessErrors.PermissionDenied);
            return;
        }

        var request = new IntentionQueryRequest
        {
            Token = exchange.Token(),
            UseCache = exchange.Options.Http.UseCache,
            KnowsNewerConditions = true,
            KnowsPeers = true,
            Cancellation = exchange.Aborted,
            Match = new IntentionQueryMatch(
                IntentionQueryMatch.Destination, [new IntentionMatchEntry(Intention.DefaultNamespace, question.Target)]),
        };
        RpcResult<IndexedIntentionMatches> found = await cache.ReadAsync(CacheTypes.IntentionMatch, request);
        if (found.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        if (request.UseCache) new ReadResponse(exchange, found.Meta).WithCacheStatus();
        // Intentions only apply to services in the default namespace.
        bool isKnown = caller.Namespace == Intention.DefaultNamespace && found.Value.Matches is [not null, ..];
        IReadOnlyList<Intention> intentions = isKnown ? found.Value.Matches![0]! : [];
        exchange.Json(Decide(intentions, caller.Service, bearer.Authorizer, exchange.Options.ApiVersion), Write);
    }

    private static Question Read(JsonFields fields)
    {
        // The serial is ignored, because certificate revocation is not supported.
        _ = fields.String("ClientCertSerial");
        return new Question(fields.String("Target"), fields.String("ClientCertURI"));
    }

    private static (SpiffeService? Caller, string? Error) GetCaller(Question question)
    {
        if (question.Target.Length == 0) return (null, "Target service must be specified");
        if (!SpiffeId.TryParse(question.CallerUri, out SpiffeId? caller, out _))
            return (null, "ClientCertURI not a valid Connect identifier");
        return caller is SpiffeService service ? (service, null) : (null, "ClientCertURI not a valid Service identifier");
    }

    private (bool IsAuthorized, string Reason) Decide(
        IReadOnlyList<Intention> intentions, string caller, Authorizer bearer, ApiVersion version)
    {
        if (IntentionDecision.Find(intentions, caller, destination: null) is { } found)
        {
            string layer = IntentionDecision.IsPerRequest(found) ? "L7" : "L4";
            return (IntentionDecision.From(found, defaultAllow: false).Allowed, $"Matched {layer} intention: {found}");
        }

        bool isAllowed = allowsByDefault ?? (!authorization.IsEnabled || bearer.AllowsByDefault);
        if (authorization.IsEnabled || version.AttributesDefaultToAcls) return (isAllowed, "Default behavior configured by ACLs");
        return (isAllowed, isAllowed ? "ACLs disabled, access is allowed by default" : "Denied by default_intention_policy");
    }

    private static void Write(Utf8JsonWriter writer, (bool IsAuthorized, string Reason) response)
    {
        writer.WriteStartObject();
        writer.WriteBoolean("Authorized"u8, response.IsAuthorized);
        writer.WriteString("Reason"u8, response.Reason);
        writer.WriteEndObject();
    }

    /// <param name="CallerUri">The URI from the client certificate.</param>
    private sealed record Question(string Target, string CallerUri);
}
