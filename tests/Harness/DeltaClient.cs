namespace Consul.Fast.Tests.Harness;

internal sealed record DeltaResource(string Name, string Version, byte[] Encoded);

internal sealed record DeltaUpdate(string Type, string Nonce, IReadOnlyList<DeltaResource> Resources, IReadOnlyList<string> Removed);

/// <summary>
/// A client of the delta xDS protocol. <see cref="FollowAsync"/> behaves like Envoy; <see cref="Send"/> and <see cref="ReceiveAsync"/>
/// allow any other exchange. The client reads only while one of its methods runs.
/// </summary>
internal sealed class DeltaClient(AdsTarget target, string proxyId) : IDisposable
{
    public const string Clusters = Prefix + "cluster.v3.Cluster", Endpoints = Prefix + "endpoint.v3.ClusterLoadAssignment";
    public const string Listeners = Prefix + "listener.v3.Listener", Routes = Prefix + "route.v3.RouteConfiguration";

    private const string Prefix = "type.googleapis.com/envoy.config.";

    private readonly Dictionary<string, Dictionary<string, DeltaResource>> _held =
        new() { [Clusters] = [], [Endpoints] = [], [Listeners] = [], [Routes] = [] };

    /// <summary>The types that have been requested on this stream, with the subscribed names.</summary>
    private readonly Dictionary<string, HashSet<string>> _subscribed = [];
    private AdsCall _call = new(target);
    private bool _hasSentNode;

    /// <summary>The Envoy version to report; null for a client that is not Envoy.</summary>
    public Version? Envoy { get; init; } = new(1, 35, 0);

    /// <summary>The proxy's node in the catalog, as consul-dataplane reports it; empty for a proxy of the local agent.</summary>
    public string NodeName { get; init; } = "";

    /// <summary>Supplies the agent's log for the message of a timeout.</summary>
    public Func<string>? ReadAgentLog { get; init; }

    /// <summary>The responses that the current stream has received.</summary>
    public List<DeltaUpdate> Updates { get; } = [];

    /// <inheritdoc cref="AdsCall.Status"/>
    public string? Status => _call.Status;

    /// <summary>Whether this stream has received clusters and listeners, and the client holds all endpoints and routes for them.</summary>
    public bool IsComplete => Updates.Exists(static update => update.Type == Listeners)
        && GetChildren(Clusters).All(_held[Endpoints].ContainsKey) && GetChildren(Listeners).All(_held[Routes].ContainsKey);

    /// <summary>The accepted resources of a type, by name.</summary>
    public IReadOnlyDictionary<string, DeltaResource> this[string type] => _held[type];

    /// <summary>Returns the ports of the endpoints in an encoded ClusterLoadAssignment, in ascending order.</summary>
    public static int[] GetPorts(DeltaResource assignment) => [.. Proto.Find(assignment.Encoded, 2, 2, 1, 1, 1, 3).Select(Proto.Number).Order()];

    /// <summary>Sends a request. The first of a stream identifies the proxy, and the first of a type reports the held versions.</summary>
    /// <param name="error">Makes the request a NACK.</param>
    public void Send(
        string type, IEnumerable<string>? subscribe = null, IEnumerable<string>? unsubscribe = null, string nonce = "", string? error = null)
    {
        List<byte[]> fields = [Proto.Field(2, type), Proto.Field(6, nonce)];
        if (!_hasSentNode) fields.Add(Proto.Field(1, [.. EncodeNode(), .. EncodeMetadata()]));
        _hasSentNode = true;
        if (_subscribed.TryAdd(type, []) && _held.TryGetValue(type, out Dictionary<string, DeltaResource>? held))
            fields.AddRange(held.Values.Select(static one => Proto.Field(5, [.. Proto.Field(1, one.Name), .. Proto.Field(2, one.Version)])));
        foreach (string name in subscribe ?? [])
        {
            _subscribed[type].Add(name);
            fields.Add(Proto.Field(3, name));
        }

        foreach (string name in unsubscribe ?? [])
        {
            _subscribed[type].Remove(name);
            _held[type].Remove(name);
            fields.Add(Proto.Field(4, name));
        }

        if (error is not null) fields.Add(Proto.Field(7, [.. Proto.Field(1, 13), .. Proto.Field(2, error)]));
        _call.Send([.. fields.SelectMany(static field => field)]);
    }

    /// <summary>Returns the next response without accepting it, or null at the end of the stream.</summary>
    public async Task<DeltaUpdate?> ReceiveAsync()
    {
        if (await _call.ReceiveAsync() is not { } message) return null;
        IEnumerable<DeltaResource> resources = Proto.Find(message, 2).Select(static resource =>
            new DeltaResource(Proto.Text(resource, 3), Proto.Text(resource, 1), Proto.Find(resource, 2, 2).Single()));
        Updates.Add(new DeltaUpdate(Proto.Text(message, 4), Proto.Text(message, 5), [.. resources], [.. Proto.Texts(message, 6)]));
        return Updates[^1];
    }

    /// <summary>Applies a response, adjusts the subscriptions that depend on it, and acknowledges it.</summary>
    public void Accept(DeltaUpdate update)
    {
        foreach (DeltaResource resource in update.Resources) _held[update.Type][resource.Name] = resource;
        foreach (string name in update.Removed) _held[update.Type].Remove(name);
        if (update.Type is Clusters or Listeners) SubscribeToChildren(update.Type);
        Send(update.Type, nonce: update.Nonce);
        if (!_subscribed.ContainsKey(Listeners)) Send(Listeners);
    }

    /// <summary>Subscribes and accepts responses until the client is complete and the condition holds.</summary>
    public async Task FollowAsync(Func<bool>? until = null)
    {
        if (!_subscribed.ContainsKey(Clusters)) Send(Clusters);
        try
        {
            while (!IsComplete || until?.Invoke() == false)
                Accept(await ReceiveAsync() ?? throw new InvalidOperationException($"The stream of {proxyId} ended with status {Status}"));
        }
        catch (OperationCanceledException ex)
        {
            IEnumerable<string> received = Updates.Select(static update =>
                $"{update.Type}: {string.Join(' ', update.Resources.Select(static resource => resource.Name))}");
            throw new TimeoutException($"{proxyId} received no response after:\n{string.Join('\n', received)}\n{ReadAgentLog?.Invoke()}", ex);
        }
    }

    /// <summary>Subscribes and accepts responses until the stream ends, and returns its status.</summary>
    public async Task<string> FollowToEndAsync()
    {
        if (!_subscribed.ContainsKey(Clusters)) Send(Clusters);
        while (await ReceiveAsync() is { } update) Accept(update);
        return Status!;
    }

    /// <summary>Replaces the stream, and retains the accepted resources.</summary>
    public void Reconnect()
    {
        _call.Dispose();
        (_call, _hasSentNode) = (new AdsCall(target), false);
        _subscribed.Clear();
        Updates.Clear();
    }

    /// <summary>Reconnects like a running Envoy, which requests all its resources without waiting for a response.</summary>
    public void Resume()
    {
        Reconnect();
        Send(Clusters);
        SubscribeToChildren(Clusters);
        Send(Listeners);
    }

    public void Dispose() => _call.Dispose();

    private byte[] EncodeNode() => Envoy is null ? Proto.Field(1, proxyId) :
    [
        .. Proto.Field(1, proxyId), .. Proto.Field(6, "envoy"),
        .. Proto.Field(8, Proto.Field(1, [.. Proto.Field(1, Envoy.Major), .. Proto.Field(2, Envoy.Minor), .. Proto.Field(3, Envoy.Build)])),
    ];

    private byte[] EncodeMetadata() => NodeName.Length == 0
        ? [] : Proto.Field(3, Proto.Field(1, [.. Proto.Field(1, "node_name"), .. Proto.Field(2, Proto.Field(3, NodeName))]));

    private void SubscribeToChildren(string parent)
    {
        string type = parent == Clusters ? Endpoints : Routes;
        HashSet<string> wanted = [.. GetChildren(parent)], subscribed = _subscribed.GetValueOrDefault(type) ?? [];
        foreach (string name in _held[type].Keys.Except(wanted).ToList()) _held[type].Remove(name);
        if (!wanted.SetEquals(subscribed)) Send(type, [.. wanted.Except(subscribed)], [.. subscribed.Except(wanted)]);
    }

    private IEnumerable<string> GetChildren(string type) =>
        type == Clusters ? _held[type].Values.SelectMany(GetEndpoints) : _held[type].Values.SelectMany(CreateRoutes);

    /// <summary>A cluster with an <c>eds_cluster_config</c> needs the assignment of its <c>service_name</c>, or else of its name.</summary>
    private static IEnumerable<string> GetEndpoints(DeltaResource cluster) =>
        Proto.Find(cluster.Encoded, 3).Select(config => Proto.Texts(config, 2).LastOrDefault(cluster.Name));

    /// <summary>Finds <c>rds.route_config_name</c> in the filters of <c>filter_chains</c> and <c>default_filter_chain</c>.</summary>
    private static IEnumerable<string> CreateRoutes(DeltaResource listener) =>
        Proto.Find(listener.Encoded, 3, 3, 4).Concat(Proto.Find(listener.Encoded, 25, 3, 4))
            .Where(static config => Proto.Text(config, 1).EndsWith(".HttpConnectionManager", StringComparison.Ordinal))
            .SelectMany(static config => Proto.Texts(config, 2, 3, 2));
}
