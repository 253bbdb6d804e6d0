using System.Runtime.CompilerServices;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/session/</c>.</summary>
internal sealed class SessionEndpoint(RpcServices services)
{
    private const string MissingSession = "Missing session";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<Session>> s_writeList = JsonLists.Writer<Session>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/session/create", "PUT", CreateAsync, new() { BodyPermission = [AccessResource.Session] });
        routes.Add("/v1/session/destroy/", "PUT", DestroyAsync, new() { Argument = PathArgument.Secret });
        routes.Add("/v1/session/renew/", "PUT", RenewAsync, new() { Argument = PathArgument.Secret, SkipsAudit = true });
        routes.Read(
            "/v1/session/info/", services.Fetch(SessionMethods.Get), ReadStyle.Namespaced,
            traits: new() { Argument = PathArgument.Secret },
            parse: ParseId,
            render: static (response, _, session) => response.JsonAsync(session is null ? [] : [session], s_writeList));
        routes.Read(
            "/v1/session/node/", services.Fetch(SessionMethods.NodeSessions), ReadStyle.Namespaced,
            traits: new() { Argument = PathArgument.Node },
            parse: DiscoveryParameters.ParseNode,
            render: static (response, _, sessions) => response.JsonAsync(sessions, s_writeList));
        routes.Read(
            "/v1/session/list", services.Fetch(SessionMethods.List), ReadStyle.Namespaced,
            render: static (response, _, sessions) => response.JsonAsync(sessions, s_writeList));
    }

    private async ValueTask CreateAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return;
        Session session = SessionInput.Default(exchange.Options.Node.Name);
        // The body is read only if the request has a Content-Length.
        if (exchange.ContentLength > 0 && !SessionInput.TryRead(await exchange.ReadBodyAsync(), session, out session, out string error))
        {
            exchange.Text(StatusCodes.Status400BadRequest, "Request decode failed: " + error);
            return;
        }

        SessionRequest request = Request(exchange, SessionRequest.Create, session);
        exchange.Respond(await services.WriteAsync(exchange, SessionMethods.Apply, request), JsonParts.WriteId);
    }

    private async ValueTask DestroyAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace() || !exchange.RequireArgument(MissingSession)) return;
        var session = new Session { Id = exchange.Argument };
        SessionRequest request = Request(exchange, SessionRequest.Destroy, session);
        exchange.RespondTrue(await services.WriteAsync(exchange, SessionMethods.Apply, request));
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask RenewAsync(HttpExchange exchange)
    {
        var request = new SessionSpecificRequest();
        if (!ReadStyle.Namespaced.TryParseOptions(exchange, request) || !ParseId(exchange, request)) return;
        // A lock holder must learn of a failed renewal before its session expires.
        request.ExtraHolds = 0;
        RpcResult<Session?> result =
            exchange.Options.ApiVersion.RenewsMalformedSessionAsMissing && UuidText.Check(request.SessionId) is not null
                ? RpcResult<Session?>.Ok(null) : await services.CallAsync(SessionMethods.Renew, request);
        if (result.Error is { } error) exchange.Error(error);
        else if (result.Value is { } session) exchange.Json(session, WriteAsList);
        else exchange.Text(StatusCodes.Status404NotFound, $"Session id '{request.SessionId}' not found");
    }

    private static void WriteAsList(Utf8JsonWriter writer, Session session)
    {
        writer.WriteStartArray();
        RecordJson.Write(writer, session);
        writer.WriteEndArray();
    }

    private static bool ParseId(HttpExchange exchange, SessionSpecificRequest request)
    {
        request.SessionId = exchange.Argument;
        return exchange.RequireArgument(MissingSession);
    }

    private static SessionRequest Request(HttpExchange exchange, string op, Session session) =>
        new() { Datacenter = exchange.TargetDatacenter(), Op = op, Session = session, Token = exchange.Token() };
}
