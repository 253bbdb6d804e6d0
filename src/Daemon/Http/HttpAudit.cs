using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Text;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Audits the API requests that may change something, including those that are rejected before their handler runs. An event names the
/// route's pattern instead of the path, because paths and queries can hold secrets. Thread safe.
/// </summary>
internal sealed class HttpAudit(AuditLog log, ITokenResolver tokens)
{
    /// <summary>Returns whether requests are audited. The exceptions use a write method, but change no stored state.</summary>
    public static bool Covers(string method, Route route) =>
        method is "PUT" or "POST" or "DELETE" && route.IsApi
        && route.Pattern is not ("/v1/session/renew/" or "/v1/agent/connect/authorize" or "/v1/internal/acl/authorize"
            or "/v1/discovery-chain/" or "/v1/acl/rules/translate" or "/v1/acl/templated-policy/preview/");

    public async ValueTask RunAsync(HttpExchange exchange, Route route, Func<HttpExchange, Route, ValueTask> handle)
    {
        var audited = new AuditEvent("http", exchange.RemoteEndPoint, $"{exchange.Method} {route.Pattern}")
        {
            Accessor = log.FindAccessorAsync(tokens, exchange.Token()),
        };
        var origin = new AuditOrigin("http") { Request = audited };
        // After a local change, the agent syncs all pending changes with their own tokens. Those RPCs are not the caller's.
        AuditOrigin.Current = route.Pattern.StartsWith("/v1/agent/", StringComparison.Ordinal) ? null : origin;
        exchange.Audit = audited;
        try
        {
            await handle(exchange, route);
            audited.Status = exchange.Status;
        }
        catch (BodyDeniedException)
        {
            audited.Status = StatusCodes.Status403Forbidden;
            throw;
        }
        finally
        {
            (origin.Request, exchange.Audit) = (null, null);
            audited.Outcome ??= audited.Status switch
            {
                StatusCodes.Status200OK => AuditOutcome.Success,
                StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden => AuditOutcome.Denied,
                _ => AuditOutcome.Error,
            };
            if (!audited.HasObjects && FindObject(exchange, route, audited) is var (action, type, name)) audited.Add(action, type, name);
            log.Record(audited);
        }
    }

    /// <summary>Returns the object of a request that made no RPC, for the routes whose path is known to hold a name.</summary>
    private static (string Action, string Type, string Name)? FindObject(HttpExchange exchange, Route route, AuditEvent audited) =>
        route.Pattern switch
        {
            "/v1/kv/" => (HttpMethods.IsDelete(exchange.Method) ? "delete" : "set", "key", exchange.Argument),
            "/v1/agent/service/deregister/" => ("deregister", "service", exchange.Argument),
            "/v1/agent/service/maintenance/" => ("maintenance", "service", exchange.Argument),
            "/v1/agent/check/deregister/" => ("deregister", "check", exchange.Argument),
            "/v1/agent/check/pass/" or "/v1/agent/check/warn/" or "/v1/agent/check/fail/" or "/v1/agent/check/update/" =>
                ("update", "check", exchange.Argument),
            "/v1/agent/force-leave/" => ("force-leave", "node", exchange.Argument),
            "/v1/agent/join/" => ("join", "address", Secrets.RedactJoinAddress(exchange.Argument)),
            // A rejected request may have the secret in place of the token's kind.
            "/v1/agent/token/" when audited.Outcome == AuditOutcome.Success => ("set", "agent-token", exchange.Argument),
            _ => null,
        };
}
