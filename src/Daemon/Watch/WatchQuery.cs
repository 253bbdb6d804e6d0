using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Watch;

/// <summary>The HTTP query for one watch type.</summary>
/// <param name="Path">The escaped URL path.</param>
/// <param name="Shape">Returns the shape of the result, given the index of the previous result.</param>
internal sealed record WatchQuery(string Path, Func<ulong, JsonShape> Shape)
{
    private const string AnyState = "any";

    public IReadOnlyList<KeyValuePair<string, string>> Parameters { get; init; } = [];

    public bool Stale { get; init; }

    /// <summary>Whether a 404 response is a valid result rather than an error.</summary>
    public bool MayBeMissing { get; init; }

    /// <summary>Whether the data is agent-local and has no index, so that changes are detected by content hash.</summary>
    public bool ByHash { get; init; }

    /// <summary>Why the query cannot be run, or null if it can.</summary>
    public string? Error { get; init; }

    /// <summary>
    /// Consumes the parameters of a watch type and builds its query. Throws <see cref="WatchException"/> if they are invalid.
    /// </summary>
    public static WatchQuery Create(string type, WatchParameters parameters)
    {
        WatchQuery query = Unfiltered(type, parameters);
        return type is "services" or "nodes" or "service" or "checks" && parameters.Text("filter") is { Length: > 0 } filter
            ? query with { Parameters = [.. query.Parameters, new("filter", filter)] } : query;
    }

    private static WatchQuery Unfiltered(string type, WatchParameters parameters) => type switch
    {
        "key" => Key(parameters),
        "keyprefix" => Prefix(parameters),
        "services" => Plain("/v1/catalog/services", JsonShape.Map(JsonShape.List(JsonShape.Text)), parameters.Flag("stale")),
        "nodes" => Plain("/v1/catalog/nodes", JsonShape.List(WatchShapes.Node), parameters.Flag("stale")),
        "service" => Service(parameters),
        "checks" => Checks(parameters),
        "event" => Event(parameters.Text("name")),
        "agent_service" => AgentService(parameters.Text("service_id")),
        _ => throw new WatchException($"Unsupported watch type: {type}"),
    };

    private static WatchQuery Plain(string path, JsonShape shape, bool stale = false) => new(path, _ => shape) { Stale = stale };

    private static WatchQuery Key(WatchParameters parameters)
    {
        bool stale = parameters.Flag("stale");
        string key = parameters.Text("key");
        if (key.Length == 0) throw new WatchException("Must specify a single key to watch");
        return Plain(KeyPath(key), JsonShape.First(WatchShapes.KeyValue), stale) with { MayBeMissing = true };
    }

    private static WatchQuery Prefix(WatchParameters parameters)
    {
        bool stale = parameters.Flag("stale");
        string prefix = parameters.Text("prefix");
        if (prefix.Length == 0) throw new WatchException("Must specify a single prefix to watch");
        return Plain(KeyPath(prefix), JsonShape.List(WatchShapes.KeyValue), stale) with
        {
            Parameters = [new("recurse", "")],
            MayBeMissing = true,
        };
    }

    private static string KeyPath(string key) => "/v1/kv/" + QueryText.EscapePath(key.StartsWith('/') ? key[1..] : key);

    private static WatchQuery Service(WatchParameters parameters)
    {
        bool stale = parameters.Flag("stale");
        string service = parameters.Text("service");
        if (service.Length == 0) throw new WatchException("Must specify a single service to watch");
        IEnumerable<KeyValuePair<string, string>> tags =
            parameters.Texts("tag").Select(static tag => new KeyValuePair<string, string>("tag", tag));
        if (parameters.Flag("passingonly")) tags = tags.Append(new("passing", "1"));
        return Plain("/v1/health/service/" + QueryText.EscapePath(service), JsonShape.List(WatchShapes.ServiceEntry), stale) with
        {
            Parameters = [.. tags],
        };
    }

    private static WatchQuery Checks(WatchParameters parameters)
    {
        bool stale = parameters.Flag("stale");
        string service = parameters.Text("service");
        string state = parameters.Text("state");
        if (service.Length > 0 && state.Length > 0) throw new WatchException("Cannot specify service and state");
        JsonShape checks = JsonShape.List(WatchShapes.Check);
        if (service.Length > 0) return Plain("/v1/health/checks/" + QueryText.EscapePath(service), checks, stale);
        if (state.Length == 0) state = AnyState;
        return Plain("/v1/health/state/" + QueryText.EscapePath(state), checks, stale) with
        {
            Error = state is AnyState or "passing" or "warning" or "critical" ? null : $"Unsupported state: {state}",
        };
    }

    private static WatchQuery Event(string name) => new(
        "/v1/event/list", static last => JsonShape.List(WatchShapes.Event, events => After(events, last)))
    {
        Parameters = name.Length > 0 ? [new("name", name)] : [],
    };

    /// <summary>Returns the events after the last one seen, or all events if that event is no longer in the list.</summary>
    private static JsonElement[] After(JsonElement events, ulong last)
    {
        JsonElement[] all = [.. events.Items()];
        return all[(Array.FindIndex(all, item => UserEvent.IndexOf(item.Text("ID")) == last) + 1)..];
    }

    private static WatchQuery AgentService(string id) =>
        Plain("/v1/agent/service/" + QueryText.EscapePath(id), JsonShape.Pointer(WatchShapes.Service)) with { ByHash = true };
}
