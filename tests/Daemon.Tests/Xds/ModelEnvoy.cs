using System.Text;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Delta.Core;

namespace Consul.Fast.Daemon.Tests.Xds;

/// <summary>
/// A reference model of Envoy's delta client. A new version of a cluster or listener warms until its endpoints or routes arrive, cluster
/// responses are acknowledged only when no cluster is warming, and one invalid resource makes it reject the response. The valid
/// clusters and listeners of a rejected response are still applied.
/// </summary>
internal sealed partial class ModelEnvoy
{
    public const string Invalid = "invalid";

    private readonly Dictionary<ResourceType, Dictionary<string, XdsResource>> _held =
        ResourceType.All.Concat([ResourceType.Secret, ResourceType.ExtensionConfig]).ToDictionary(static type => type, static _ => new Dictionary<string, XdsResource>());

    private readonly Dictionary<ResourceType, HashSet<string>> _subscribed = [];
    private readonly HashSet<(ResourceType Type, string Name)> _awaited = [];
    private DeltaRequest? _pausedAck;

    /// <summary>The requests that are on their way to the server.</summary>
    public Queue<DeltaRequest> Requests { get; } = new();

    /// <summary>The text that makes a resource invalid.</summary>
    public string RejectedText { get; set; } = Invalid;

    /// <summary>The explanation of a rejection, unless <see cref="NamedFile"/> applies.</summary>
    public string Error { get; set; } = Invalid;

    /// <summary>A file that the error names if a rejected response refers to it, or null.</summary>
    public string? NamedFile { get; set; }

    /// <summary>Whether every listener is invalid.</summary>
    public bool RejectsListeners { get; set; }

    public bool IsWarming => _awaited.Count > 0;

    public IReadOnlyDictionary<string, XdsResource> this[ResourceType type] => _held[type];

    public static string GetText(XdsResource resource) => Encoding.UTF8.GetString(resource.Encoded);

    /// <summary>Starts a new stream, and reports what the client holds.</summary>
    public void Connect()
    {
        // Envoy requests no clusters while one is warming.
        TimeOut();
        Requests.Clear();
        _subscribed.Clear();
        Request(ResourceType.Cluster);
        Subscribe(ResourceType.Cluster, ResourceType.Endpoints);
        Request(ResourceType.Listener);
        Subscribe(ResourceType.Listener, ResourceType.Route);
    }

    /// <summary>Changes the versions of the held listeners, as if another server had sent them.</summary>
    public void ChangeListenerVersions(Func<string, string> change) => _held[ResourceType.Listener] = _held[ResourceType.Listener]
        .ToDictionary(static pair => pair.Key, pair => pair.Value with { Version = change(pair.Value.Version) });

    /// <summary>Subscribes to the secrets and the rules of a sidecar with dynamic updates.</summary>
    public void SubscribeToDynamicResources()
    {
        Request(ResourceType.Secret).Subscribe.AddRange(["leaf", "roots"]);
        Request(ResourceType.ExtensionConfig).Subscribe.Add("intentions");
        (_subscribed[ResourceType.Secret], _subscribed[ResourceType.ExtensionConfig]) = (["leaf", "roots"], ["intentions"]);
    }

    /// <summary>Exchanges messages with a server until neither has any to send.</summary>
    public void Settle(DeltaCore server)
    {
        for (int step = 0; step < 1000; step++)
        {
            if (server.Next() is { } response) Receive(response);
            else if (Requests.TryDequeue(out DeltaRequest? request)) Assert.True(server.Receive(request, isEnvoy: true));
            else return;
        }

        Assert.Fail("the exchange does not end");
    }

    public void Receive(DeltaResponse response)
    {
        ResourceType type = response.Type;
        var reply = new DeltaRequest { TypeUrl = type.Url, Nonce = response.Nonce };
        XdsResource[] valid = RejectsListeners && type == ResourceType.Listener ? []
            : [.. response.Resources.Where(resource => !GetText(resource).Contains(RejectedText, StringComparison.Ordinal))];
        if (valid.Length < response.Resources.Count)
            reply.Error = NamedFile is { } file && response.Resources.Any(each => GetText(each).Contains(file)) ? $"Invalid path: {file}" : Error;
        if (valid.Length == response.Resources.Count || type == ResourceType.Cluster || type == ResourceType.Listener)
            Apply(response with { Resources = valid });

        if (type == ResourceType.Cluster) _pausedAck = reply;
        else Requests.Enqueue(reply);
        if (_pausedAck is null || _awaited.Any(static awaited => awaited.Type == ResourceType.Endpoints)) return;
        Requests.Enqueue(_pausedAck);
        _pausedAck = null;
    }

    /// <summary>Ends the warming of clusters and listeners, as the initial fetch timeout does.</summary>
    public void TimeOut()
    {
        _awaited.Clear();
        if (_pausedAck is not null) Requests.Enqueue(_pausedAck);
        _pausedAck = null;
    }

    private void Apply(DeltaResponse response)
    {
        ResourceType type = response.Type;
        ResourceType? childType = type == ResourceType.Cluster ? ResourceType.Endpoints : type == ResourceType.Listener ? ResourceType.Route : null;
        foreach (XdsResource resource in response.Resources.Where(resource => childType is not null || _subscribed[type].Contains(resource.Name)))
        {
            _held[type][resource.Name] = resource;
            _awaited.Remove((type, resource.Name));
            _awaited.UnionWith(resource.Children.Select(child => (childType!, child)));
        }

        foreach (string name in response.Removed) _held[type].Remove(name);
        if (childType is not null) Subscribe(type, childType);
    }

    private void Subscribe(ResourceType parent, ResourceType type)
    {
        HashSet<string> wanted = [.. _held[parent].Values.SelectMany(static resource => resource.Children)];
        HashSet<string> subscribed = _subscribed.GetValueOrDefault(type) ?? [];
        if (wanted.SetEquals(subscribed)) return;
        DeltaRequest request = Request(type);
        request.Subscribe.AddRange(wanted.Except(subscribed));
        request.Unsubscribe.AddRange(subscribed.Except(wanted));
        _subscribed[type] = wanted;
        foreach (string name in request.Unsubscribe)
        {
            _held[type].Remove(name);
            _awaited.Remove((type, name));
        }
    }

    private DeltaRequest Request(ResourceType type)
    {
        var request = new DeltaRequest { TypeUrl = type.Url };
        if (_subscribed.TryAdd(type, []))
            request.InitialVersions.AddRange(_held[type].Select(static pair => KeyValuePair.Create(pair.Key, pair.Value.Version)));
        Requests.Enqueue(request);
        return request;
    }
}
