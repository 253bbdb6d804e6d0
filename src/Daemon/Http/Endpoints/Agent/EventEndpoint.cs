using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Gossip.Wire;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/event/</c>: fires user events through a server, and lists the events that this agent has received.</summary>
internal sealed class EventEndpoint(RpcServices services, UserEvents events, TimeProvider time, AgentAuthorization authorization)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(600);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/event/fire/", "PUT", FireAsync, new() { Argument = PathArgument.Event, IsUnsafeToRetry = true });
        var list = new BlockingRead<EventQuery, UserEvent[]>(FetchAsync, RenderAsync);
        routes.Add("/v1/event/list", "GET", authorization.WithAuthorizer((exchange, caller) =>
        {
            var wait = new DcSpecificRequest { Token = exchange.Token() };
            return exchange.TryParseWait(wait)
                ? list.ServeAsync(exchange, new EventQuery(exchange.Query.Get("name") ?? "", caller, wait), wait.MinQueryIndex > 0)
                : default;
        }));
    }

    private async ValueTask FireAsync(HttpExchange exchange)
    {
        if (!exchange.RequireArgument("Missing name")) return;
        QueryParameters query = exchange.Query;
        var content = new ConsulEventPayload(
            Guid.NewGuid().ToString(), exchange.Argument, default,
            query.Get("node") ?? "", query.Get("service") ?? "", query.Get("tag") ?? "");
        // The body is read only if the request has a Content-Length.
        if (exchange.ContentLength > 0) content = content with { Payload = await exchange.ReadBodyAsync() };
        string? error = UserEventFilter.Check(content) ?? await FireAsync(exchange, content);
        if (error is null) exchange.Json(new UserEvent(content, LTime: 0), Write);
        else if (RpcErrors.IsPermissionDenied(error))
            exchange.Error(StatusCodes.Status403Forbidden, RpcErrors.PermissionDenied);
        else exchange.Error(StatusCodes.Status500InternalServerError, error);
    }

    private async ValueTask<string?> FireAsync(HttpExchange exchange, ConsulEventPayload content)
    {
        var request = new EventFireRequest
        {
            Datacenter = exchange.Datacenter(),
            Token = exchange.Token(),
            // Any server can handle the request, because the event spreads by gossip.
            AllowStale = true,
            Name = content.Name,
            Payload = content.Encode(),
        };
        return (await services.CallAsync(InternalMethods.EventFire, request)).Error;
    }

    private async ValueTask<RpcResult<UserEvent[]>> FetchAsync(EventQuery query)
    {
        UserEvent[] found = await FindAsync(query.Name, query.Caller, query.Wait);
        (string? error, Authorizer current) = await authorization.ReauthorizeAsync(query.Wait.Token, query.Caller);
        if (error is not null) return RpcResult<UserEvent[]>.Fail(error);
        bool isFiltered = AgentAuthorization.ReportsHiddenResults(query.Wait.Token)
            && events.Current.Events.Any(received => Matches(received, query.Name) && !MayRead(current, received));
        return RpcResult<UserEvent[]>.Ok(
            [.. found.Where(received => MayRead(current, received))], new QueryMeta { FilteredByAcls = isFiltered });
    }

    private static bool Matches(UserEvent received, string name) => name.Length == 0 || received.Content.Name == name;

    private static bool MayRead(Authorizer caller, UserEvent received) => caller.MayRead(AccessResource.Event, received.Content.Name);

    private static ValueTask RenderAsync(ReadResponse response, EventQuery query, UserEvent[] found) => response.WithAclFiltering()
        .WithHeader("X-Consul-Index", IndexOf(found).ToString(CultureInfo.InvariantCulture)).JsonAsync(found, WriteList);

    private async ValueTask<UserEvent[]> FindAsync(string name, Authorizer caller, QueryRequest wait)
    {
        TimeSpan limit = wait.MaxQueryTime <= TimeSpan.Zero || wait.MaxQueryTime > WaitMax ? WaitMax : wait.MaxQueryTime;
        long start = time.GetTimestamp();
        while (true)
        {
            UserEventList list = events.Current;
            UserEvent[] found = [.. list.Events.Where(received => Matches(received, name) && MayRead(caller, received))];
            TimeSpan left = limit - time.GetElapsedTime(start);
            // Event indexes are not monotonic, so only an equal index means that nothing has changed.
            if (wait.MinQueryIndex == 0 || IndexOf(found) != wait.MinQueryIndex) return found;
            if (left <= TimeSpan.Zero || wait.Cancellation.IsCancellationRequested) return found;
            await list.Replaced.Task.WaitAsync(left, time, wait.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Returns the index of the last event. An empty list has index 1 rather than 0, so that the client's next query blocks.
    /// </summary>
    private static ulong IndexOf(UserEvent[] found) => found.Length == 0 ? 1 : found[^1].Index;

    private static void WriteList(Utf8JsonWriter writer, UserEvent[] list)
    {
        writer.WriteStartArray();
        foreach (UserEvent received in list) Write(writer, received);
        writer.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter writer, UserEvent shown)
    {
        ConsulEventPayload content = shown.Content;
        writer.WriteStartObject();
        writer.WriteString("ID"u8, content.Id);
        writer.WriteString("Name"u8, content.Name);
        if (content.Payload.IsEmpty) writer.WriteNull("Payload"u8);
        else writer.WriteBase64String("Payload"u8, content.Payload.Span);
        writer.WriteString("NodeFilter"u8, content.NodeFilter);
        writer.WriteString("ServiceFilter"u8, content.ServiceFilter);
        writer.WriteString("TagFilter"u8, content.TagFilter);
        writer.WriteNumber("Version"u8, content.Version);
        writer.WriteNumber("LTime"u8, shown.LTime);
        writer.WriteEndObject();
    }

    /// <param name="Name">Empty for all events.</param>
    /// <param name="Wait">The token and the blocking parameters.</param>
    private sealed record EventQuery(string Name, Authorizer Caller, QueryRequest Wait);
}
