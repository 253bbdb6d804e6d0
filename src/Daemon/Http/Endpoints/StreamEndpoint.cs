using System.Text;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Http.Streams;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/stream/</c>: changes as Server-Sent Events.</summary>
internal sealed class StreamEndpoint(EventStreams streams, RpcServices services, LeaderContacts contacts)
{
    private const string LastEventId = "Last-Event-ID";

    private static readonly string[] s_unsupported = ["consistent", "cached", "near", DiscoveryParameters.MergeCentralConfig];

    /// <summary>Includes the unsupported parameters, which get an error instead of a warning.</summary>
    private static readonly KnownParameters s_parameters = KnownParameters.Read.With(["index", "view", .. s_unsupported])
        .WithHint("wait", "a stream stays open until the client closes it");

    private static readonly ReadStyle s_healthStyle = ReadStyle.Namespaced with { AcceptsPeer = true };

    private static readonly ExpensiveReads s_expensive = new();

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/stream/kv/", "GET", StreamKeysAsync, new()
        {
            Parameters = s_parameters.With("recurse").WithHint("keys", "a stream always includes the values"),
            BlockedWith = ["/v1/kv/"],
        });
        routes.Add(
            "/v1/stream/health/service/", "GET", StreamHealthAsync,
            new() { Parameters = s_parameters.With("passing", "tag", "node-meta", "filter"), BlockedWith = ["/v1/health/service/"] });
    }

    /// <summary>Opens a stream at the request's position, and responds with its events or with an error.</summary>
    /// <param name="subject">See <see cref="TopicKey.Subject"/>.</param>
    internal static async ValueTask RespondAsync(
        HttpExchange exchange, EventStreams streams, QueryRequest request, string subject, IEventFeed feed)
    {
        if (!TryParsePosition(exchange, request.MinQueryIndex, out StreamPosition start) || !exchange.TryBeginWatch()) return;
        QueryRequest first = request.Copy();
        first.MinQueryIndex = start.Index;
        RpcResult<EventStream> opened = await exchange.OpenQueuedAsync(
            s_expensive, first, () => streams.OpenAsync(subject, request.Datacenter, request.Token, start, feed),
            static stream => stream.PendingBytes);
        if (opened.Error is not { } error)
        {
            exchange.DisableProxyBuffering();
            await exchange.StreamAsync(EventEncoder.ContentType, opened.Value);
        }
        else if (EventStreams.IsTransient(error) && exchange.RequestHeaders[LastEventId].Count > 0)
        {
            // After any other status, an EventSource stops reconnecting.
            exchange.Bytes(exchange.Status, EventEncoder.ContentType, EventEncoder.Error(error));
        }
        else
        {
            exchange.Error(error);
        }
    }

    /// <summary>Parses the options of all streams. Returns false if an error response has been set.</summary>
    internal static bool TryParseOptions(HttpExchange exchange, QueryRequest request, ReadStyle? style = null)
    {
        if (!(style ?? ReadStyle.Namespaced).TryParseOptions(exchange, request)) return false;
        if (request.Datacenter == exchange.Options.Datacenter) request.Datacenter = "";
        foreach (string name in s_unsupported)
        {
            if (exchange.Query.Has(name)) return Reject(exchange, $"Streams do not support ?{name}");
        }

        return true;
    }

    /// <summary>An <c>EventSource</c> reconnects with its original URL, so the header takes precedence over the parameters.</summary>
    private static bool TryParsePosition(HttpExchange exchange, ulong index, out StreamPosition position)
    {
        if (exchange.RequestHeaders[LastEventId].ToString() is { Length: > 0 } id)
            return StreamPosition.TryParse(id, out position) || Reject(exchange, $"Invalid {LastEventId} header: not the ID of an event");
        position = new StreamPosition(index, "");
        return StreamEventId.FindView(exchange.Query) is not { Length: > 0 } view || view == IChangeSet.FullView
            || StreamPosition.TryParse($"{position}-{view}", out position) || Reject(exchange, "Invalid view");
    }

    private static bool Reject(HttpExchange exchange, string reason)
    {
        exchange.BadRequest(reason);
        return false;
    }

    /// <summary>Combines the request's filters with <c>?passing</c>. Returns false if an error response has been set.</summary>
    private static bool TryParseFilter(
        HttpExchange exchange, ServiceSpecificRequest request, out Predicate<CheckServiceNode>? filter, out bool passing)
    {
        string? text = exchange.Query.Get("passing");
        passing = text is "";
        if (!InstanceFilter.TryCreate(request, out filter, out string error)) return Reject(exchange, error);
        if (!string.IsNullOrEmpty(text) && !Coercions.TryFlag(text, out passing, out _))
            return Reject(exchange, "Invalid value for ?passing");
        Predicate<CheckServiceNode>? others = filter;
        if (passing) filter = instance => HealthEndpoint.IsPassing(instance) && (others is null || others(instance));
        return true;
    }

    private ValueTask StreamKeysAsync(HttpExchange exchange)
    {
        byte[] key = exchange.ArgumentBytes.ToArray();
        bool recurse = exchange.Query.Has("recurse");
        var request = new KeyRequest { Key = key };
        if (!TryParseOptions(exchange, request) || !(recurse || exchange.RequireArgument("Missing key name"))) return default;
        string subject = $"kv {recurse} {request.AllowStale} {request.MaxStale} {Encoding.Latin1.GetString(key)}";
        return RespondAsync(exchange, streams, request, subject, new KvFeed(CreateSource(request), key, recurse));
    }

    private async ValueTask StreamHealthAsync(HttpExchange exchange)
    {
        var request = new ServiceSpecificRequest();
        if (!TryParseOptions(exchange, request, s_healthStyle) || !DiscoveryParameters.ParseInstances(exchange, request)
            || !TryParseFilter(exchange, request, out Predicate<CheckServiceNode>? filter, out bool passing))
            return;
        request.AllowStale = true;
        string service = request.ServiceName;
        bool usesWanAddresses = request.Datacenter.Length > 0 && exchange.Options.Node.TranslateWanAddresses;
        string subject = $"health {passing} {request.MaxStale} {service.Length} {service} {CacheKeys.GetNarrowing(request)}";
        await RespondAsync(exchange, streams, request, subject, new HealthFeed(CreateSource(request), service, filter, usesWanAddresses));
    }

    private FeedSource CreateSource(QueryRequest request) => new(services, contacts, request);
}
