using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// The rights of who calls this agent's own endpoints, which no server looks at. Each route says what it needs where it is registered;
/// without access control its handler is called as it is.
/// </summary>
/// <param name="node">This node's name, on which most of these rights are.</param>
internal sealed class AgentAuthorization(ITokenResolver tokens, DeliveryAuthorizer delivery, string node)
{
    /// <summary>Everybody may do everything.</summary>
    public static readonly AgentAuthorization Open = new(OpenAccess.Instance, DeliveryAuthorizer.Open, "");

    public bool AreAsked => tokens.IsEnabled;

    public string Node => node;

    /// <summary>For whoever may read what is said of this node.</summary>
    public HttpHandler Reads(AccessResource resource, HttpHandler handler) =>
        Needs(handler, rights => rights.MayRead(resource, node));

    /// <summary>For whoever may write it.</summary>
    public HttpHandler Writes(AccessResource resource, HttpHandler handler) =>
        Needs(handler, rights => rights.MayWrite(resource, node));

    /// <summary>For a handler that decides itself, by what it finds. Unknown tokens do not come so far.</summary>
    public HttpHandler Asks(Func<HttpExchange, Authorizer, ValueTask> handler)
    {
        if (!AreAsked) return exchange => handler(exchange, Authorizer.ManageAll);
        return exchange =>
        {
            ValueTask<ResolvedToken> resolving = tokens.ResolveAsync(exchange.Token());
            return resolving.IsCompletedSuccessfully
                ? Answer(exchange, resolving.Result, handler) : AnswerLaterAsync(exchange, resolving, handler);
        };
    }

    /// <summary>Those of another token than the request's.</summary>
    public ValueTask<ResolvedToken> OfAsync(string secret) => tokens.ResolveAsync(secret);

    /// <summary>Returns the permissions that apply to a result which is delivered after a wait.</summary>
    /// <param name="earlier">The permissions that the request started with.</param>
    /// <returns>The error of a token that is no longer valid, otherwise null; and the permissions.</returns>
    public async ValueTask<(string? Error, Authorizer Current)> ReauthorizeAsync(HttpExchange exchange, Authorizer earlier) =>
        await delivery.ResolveAsync(exchange.Token()) is { } caller ? (caller.Error, caller.Authorizer) : (null, earlier);

    private HttpHandler Needs(HttpHandler handler, Func<Authorizer, bool> isAllowed) => !AreAsked ? handler : Asks((exchange, rights) =>
        isAllowed(rights) ? handler(exchange) : RefuseAsync(exchange, isAllowed));

    private async ValueTask RefuseAsync(HttpExchange exchange, Func<Authorizer, bool> isAllowed) =>
        exchange.Error(Denial.Of(await tokens.ResolveAsync(exchange.Token()), isAllowed, static (rights, test) => test(rights)));

    private static async ValueTask AnswerLaterAsync(
        HttpExchange exchange, ValueTask<ResolvedToken> resolving, Func<HttpExchange, Authorizer, ValueTask> handler) =>
        await Answer(exchange, await resolving, handler);

    private static ValueTask Answer(HttpExchange exchange, ResolvedToken caller, Func<HttpExchange, Authorizer, ValueTask> handler)
    {
        if (caller.Error is not { } unresolved) return handler(exchange, caller.Authorizer);
        exchange.Error(unresolved);
        return default;
    }
}
