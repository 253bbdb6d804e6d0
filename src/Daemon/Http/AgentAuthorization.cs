using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Authorizes requests to this agent's local endpoints, which no server checks. Each route declares the permission it requires when it is
/// registered. If ACLs are disabled, the handler is called directly.
/// </summary>
/// <param name="node">The local node name, to which most of these permissions apply.</param>
internal sealed class AgentAuthorization(ITokenResolver tokens, DeliveryAuthorizer delivery, string node)
{
    /// <summary>Allows every request.</summary>
    public static readonly AgentAuthorization Open = new(OpenAccess.Instance, DeliveryAuthorizer.Open, "");

    public bool IsEnabled => tokens.IsEnabled;

    public string Node => node;

    /// <summary>Returns whether a token is told that ACLs hid results. The anonymous token is not.</summary>
    public static bool ReportsHiddenResults(string token) => token is not ("" or AclToken.AnonymousSecret);

    /// <summary>Returns the rows that the caller may read, and marks the response as filtered if there are others.</summary>
    public static T[] Filter<T>(HttpExchange exchange, IReadOnlyCollection<T> rows, Func<T, bool> mayRead)
    {
        T[] readable = [.. rows.Where(mayRead)];
        if (readable.Length < rows.Count && ReportsHiddenResults(exchange.Token())) exchange.Headers[ReadResponse.FilteredHeader] = "true";
        return readable;
    }

    /// <summary>Wraps a handler to require read permission on the resource for this node.</summary>
    public HttpHandler Reads(AccessResource resource, HttpHandler handler) =>
        Needs(handler, authorizer => authorizer.MayRead(resource, node));

    /// <summary>Wraps a handler to require write permission on the resource for this node.</summary>
    public HttpHandler Writes(AccessResource resource, HttpHandler handler) =>
        Needs(handler, authorizer => authorizer.MayWrite(resource, node));

    /// <summary>
    /// Wraps a handler that does its own authorization based on the data it finds. Unknown tokens are rejected before the handler runs.
    /// </summary>
    public HttpHandler WithAuthorizer(Func<HttpExchange, Authorizer, ValueTask> handler)
    {
        if (!IsEnabled) return exchange => handler(exchange, Authorizer.ManageAll);
        return exchange =>
        {
            ValueTask<ResolvedToken> resolving = tokens.ResolveAsync(exchange.Token());
            return resolving.IsCompletedSuccessfully
                ? Invoke(exchange, resolving.Result, handler) : InvokeLaterAsync(exchange, resolving, handler);
        };
    }

    /// <summary>Resolves a token other than the request's.</summary>
    public ValueTask<ResolvedToken> ResolveAsync(string secret) => tokens.ResolveAsync(secret);

    /// <summary>Returns the permissions that apply to a result delivered after blocking.</summary>
    /// <param name="earlier">The permissions that the request started with.</param>
    /// <returns>The error if the token has become invalid (otherwise null), and the current permissions.</returns>
    public async ValueTask<(string? Error, Authorizer Current)> ReauthorizeAsync(string token, Authorizer earlier) =>
        await delivery.ResolveAsync(token) is { } caller ? (caller.Error, caller.Authorizer) : (null, earlier);

    /// <summary>Returns the error for a token that may not read a service. It names the missing permission.</summary>
    public ValueTask<string> ExplainServiceDenialAsync(string token, string service) =>
        ExplainDenialAsync(token, authorizer => authorizer.MayRead(AccessResource.Service, service));

    private HttpHandler Needs(
        HttpHandler handler, Func<Authorizer, bool> isAllowed) => !IsEnabled ? handler : WithAuthorizer((exchange, authorizer) =>
        isAllowed(authorizer) ? handler(exchange) : DenyAsync(exchange, isAllowed));

    private async ValueTask DenyAsync(HttpExchange exchange, Func<Authorizer, bool> isAllowed) =>
        exchange.Error(await ExplainDenialAsync(exchange.Token(), isAllowed));

    private async ValueTask<string> ExplainDenialAsync(string token, Func<Authorizer, bool> isAllowed) =>
        Denial.Evaluate(await tokens.ResolveAsync(token), isAllowed, static (authorizer, test) => test(authorizer));

    private static async ValueTask InvokeLaterAsync(
        HttpExchange exchange, ValueTask<ResolvedToken> resolving, Func<HttpExchange, Authorizer, ValueTask> handler) =>
        await Invoke(exchange, await resolving, handler);

    private static ValueTask Invoke(HttpExchange exchange, ResolvedToken caller, Func<HttpExchange, Authorizer, ValueTask> handler)
    {
        if (caller.Error is { } unresolved)
        {
            exchange.Error(unresolved);
            return default;
        }

        return exchange.Options.ApiVersion.ExplainsDenialsInBody && !HttpMethods.IsGet(exchange.Method)
            ? WriteAsync(exchange, caller, handler) : handler(exchange, caller.Authorizer);
    }

    /// <summary>Runs a write and records its permission checks, because the write cannot be rerun to explain a denial.</summary>
    private static async ValueTask WriteAsync(
        HttpExchange exchange, ResolvedToken caller, Func<HttpExchange, Authorizer, ValueTask> handler)
    {
        var denial = new Denial();
        await handler(exchange, caller.Authorizer.WithDenialRecorder(denial));
        if (denial.IsRecorded && exchange.ErrorText is { } error && RpcErrors.IsPermissionDenied(error))
            exchange.Error(denial.TextFor(caller));
    }
}
