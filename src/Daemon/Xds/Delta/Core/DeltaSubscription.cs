using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Xds.Ads;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>The resources to send in one response, and the names to remove.</summary>
internal readonly record struct DeltaChanges(IReadOnlyList<XdsResource> Resources, IReadOnlyList<string> Removed);

/// <summary>
/// The state of one resource type on one delta stream: what the client wants, and what it has been sent. A version counts as held once it
/// is sent, so a rejected resource is sent again only as a retry. At most one response is in flight.
/// </summary>
/// <param name="trustsReportedVersions">
/// Whether a reconnecting client is spared the resources that it holds. Otherwise it gets those that it subscribes to by name, because a
/// cluster or listener may be waiting for them.
/// </param>
internal sealed class DeltaSubscription(ResourceType type, bool trustsReportedVersions = false)
{
    /// <summary>The maximum number of names that a client may subscribe to, or report versions for.</summary>
    internal const int NamesMax = 100_000;

    /// <summary>The maximum total length of the subscribed names.</summary>
    internal const int NameCharsMax = 16 * 1024 * 1024;

    private const string Wildcard = "*";

    /// <summary>The held version of a resource that must be sent again.</summary>
    private const string Forgotten = "";

    private readonly HashSet<string> _names = [];
    private readonly Dictionary<string, string> _held = [];

    /// <summary>The names in rejected responses. They become retries with the next snapshot.</summary>
    private readonly HashSet<string> _rejected = [];
    private readonly HashSet<string> _retries = [];

    /// <summary>The names whose last response was rejected.</summary>
    private readonly HashSet<string> _unaccepted = [];

    /// <summary>The names whose last response was a placeholder.</summary>
    private readonly HashSet<string> _placeholders = [];
    private int _nameChars;
    private bool _isWildcard;
    private bool _isUpdatedSinceSend;

    /// <summary>Envoy does not start until it has a list of clusters and a list of listeners, even if they are empty.</summary>
    private bool _needsFirstResponse;

    // Whether a comparison could find anything. They spare unchanged types the comparison.
    private bool _mayHaveUpserts;
    private bool _mayHaveRemovals;
    private bool _mayNeedPlaceholders;

    public ResourceType Type => type;

    /// <summary>The resources that exist.</summary>
    public ResourceSet Resources { get; private set; } = ResourceSet.Empty;

    /// <summary>The response that the client has neither acknowledged nor rejected.</summary>
    public DeltaResponse? InFlight { get; private set; }

    /// <summary>Whether the client has sent a request for this type.</summary>
    public bool IsRequested { get; private set; }

    /// <summary>Whether the client wants a resource that exists, but holds no version of it.</summary>
    public bool IsMissingResources => _mayHaveUpserts
        && Resources.Items.Any(resource => Wants(resource.Name) && _held.GetValueOrDefault(resource.Name, Forgotten) == Forgotten);

    /// <summary>Whether the client wants a resource whose current version has not been sent.</summary>
    public bool HasUnsentChanges => _mayHaveUpserts && Resources.Items.Any(IsDue);

    /// <summary>The number of resources that the client still wants, but whose last version it has rejected.</summary>
    public int RejectedCount => _unaccepted.Count == 0
        ? 0 : Resources.Items.Count(resource => _unaccepted.Contains(resource.Name) && Wants(resource.Name));

    private bool IsRoot => type == ResourceType.Cluster || type == ResourceType.Listener;

    /// <summary>Applies a new snapshot.</summary>
    public void Update(ResourceSet resources)
    {
        if (!resources.Equals(Resources)) _mayHaveUpserts = _mayHaveRemovals = true;
        (Resources, _isUpdatedSinceSend) = (resources, true);
        if (_rejected.Count == 0) return;
        _retries.UnionWith(_rejected);
        _rejected.Clear();
    }

    /// <param name="isEnvoy">Envoy always wants all clusters and listeners, although old versions list their names on reconnecting.</param>
    /// <returns>False if the request has a nonce other than that of the response in flight. Its subscriptions apply regardless.</returns>
    /// <exception cref="AdsException">The client subscribes to too many names.</exception>
    public bool Receive(DeltaRequest request, bool isEnvoy)
    {
        bool ignoresNames = isEnvoy && IsRoot;
        bool keepsHeld = trustsReportedVersions && !IsRequested;
        if (!IsRequested) Begin(request, ignoresNames || request.Subscribe.Count == 0 || request.Subscribe.Contains(Wildcard));
        bool isExpected = request.Nonce.Length == 0 || Complete(request);
        if (ignoresNames) return isExpected;
        foreach (string name in request.Subscribe) Subscribe(name, keepsHeld);
        foreach (string name in request.Unsubscribe) Unsubscribe(name);
        return isExpected;
    }

    /// <summary>Causes a resource to be sent again if the client wants it.</summary>
    public void Forget(string name)
    {
        if (_held.ContainsKey(name)) _held[name] = Forgotten;
        _mayHaveUpserts = _mayNeedPlaceholders = true;
    }

    public bool Wants(string name) => _isWildcard || _names.Contains(name);

    /// <summary>Returns whether the client has rejected the last response with this resource.</summary>
    public bool IsRejected(string name) => _unaccepted.Contains(name);

    /// <summary>Returns the version that the client has reported or was sent, or null.</summary>
    public string? FindHeldVersion(string name) => _held.GetValueOrDefault(name);

    /// <summary>Returns the changes of the selected resources alone, or null if there are none or a response is in flight.</summary>
    public DeltaChanges? FindUpserts(Func<XdsResource, bool> select) =>
        InFlight is null && _mayHaveUpserts && Resources.Items.Where(IsDue).Where(select).ToList() is { Count: > 0 } changed
            ? new DeltaChanges(changed, []) : null;

    /// <summary>Returns one changed resource, or null if there is none or a response is in flight.</summary>
    public DeltaChanges? FindOneUpsert()
    {
        if (InFlight is not null || !_mayHaveUpserts) return null;
        XdsResource? due = Resources.Items.FirstOrDefault(IsDue);
        _mayHaveUpserts = due is not null;
        return due is null ? null : new DeltaChanges([due], []);
    }

    /// <summary>
    /// Returns placeholders for the needed resources that do not exist, or null. A placeholder never replaces a real resource that the
    /// client holds. Call only after all upserts have been sent.
    /// </summary>
    /// <param name="parents">Its resources need their children, as do those in flight, even if they no longer exist.</param>
    public DeltaChanges? FindPlaceholders(DeltaSubscription parents, Func<string, XdsResource> create)
    {
        if (InFlight is not null || !_mayNeedPlaceholders) return null;
        _mayNeedPlaceholders = false;
        IEnumerable<XdsResource> needing = parents.Resources.Items.Concat(parents.InFlight?.Resources ?? []);
        List<XdsResource> missing =
        [
            .. from name in needing.SelectMany(static parent => parent.Children).Distinct()
               let held = FindHeldVersion(name)
               where _names.Contains(name) && (held is null || (held == Forgotten && _placeholders.Contains(name)))
               select create(name),
        ];
        _placeholders.UnionWith(missing.Select(static resource => resource.Name));
        return missing.Count > 0 ? new DeltaChanges(missing, []) : null;
    }

    /// <summary>Returns the differences of the selected kinds, or null if there are none or a response is in flight.</summary>
    public DeltaChanges? FindChanges(bool upserts, bool removals)
    {
        if (!IsRequested || InFlight is not null) return null;
        List<XdsResource>? resources = upserts && _mayHaveUpserts ? FindUpserts() : null;
        List<string>? removed = removals && _mayHaveRemovals ? FindRemovals() : null;
        return resources is null && removed is null && !_needsFirstResponse ? null : new DeltaChanges(resources ?? [], removed ?? []);
    }

    /// <summary>
    /// Returns one rejected change whose retry is due, or null. Each is retried alone, so that an invalid resource does not hold back the
    /// valid ones that were rejected with it.
    /// </summary>
    public DeltaChanges? FindRetry()
    {
        while (InFlight is null && _retries.Count > 0)
        {
            string name = _retries.First();
            _retries.Remove(name);
            XdsResource? resource = Resources.Items.FirstOrDefault(resource => resource.Name == name);
            if (resource is not null && Wants(name)) return new DeltaChanges([resource], []);
            if (resource is null && _isWildcard) return new DeltaChanges([], [name]);
        }

        return null;
    }

    /// <summary>Records a response as sent.</summary>
    public void Send(DeltaResponse response)
    {
        (InFlight, _needsFirstResponse, _isUpdatedSinceSend) = (response, false, false);
        foreach (XdsResource resource in response.Resources)
        {
            _held[resource.Name] = resource.Version;
            CancelRetry(resource.Name);
        }

        foreach (string name in response.Removed)
        {
            _held.Remove(name);
            CancelRetry(name);
        }
    }

    private bool IsDue(XdsResource resource) => _held.GetValueOrDefault(resource.Name) != resource.Version && Wants(resource.Name);

    private void Begin(DeltaRequest request, bool isWildcard)
    {
        if (request.InitialVersions.Count > NamesMax) throw TooManyNames();
        (IsRequested, _isWildcard, _needsFirstResponse) = (true, isWildcard, isWildcard && IsRoot);
        _mayHaveUpserts = _mayHaveRemovals = true;
        foreach ((string name, string version) in request.InitialVersions)
        {
            _held[name] = version;
            if (!isWildcard) AddName(name);
        }
    }

    private bool Complete(DeltaRequest request)
    {
        if (InFlight is not { } response || response.Nonce != request.Nonce) return false;
        InFlight = null;
        _unaccepted.ExceptWith(response.Resources.Select(static sent => sent.Name).Concat(response.Removed));
        if (request.Error is null) return true;
        _unaccepted.UnionWith(response.Resources.Select(static sent => sent.Name));
        HashSet<string> names = _isUpdatedSinceSend ? _retries : _rejected;
        names.UnionWith(response.Resources.Select(static sent => sent.Name).Concat(response.Removed));
        return true;
    }

    private void Subscribe(string name, bool keepsHeld)
    {
        if (name == Wildcard)
        {
            _isWildcard = _mayHaveUpserts = _mayHaveRemovals = true;
            return;
        }

        // The protocol requires a response even if the client seems to hold the resource, because it may have dropped it.
        AddName(name);
        if (!keepsHeld) Forget(name);
    }

    private void Unsubscribe(string name)
    {
        if (name == Wildcard)
        {
            _isWildcard = false;
            foreach (string held in _held.Keys.Where(held => !Wants(held))) _held.Remove(held);
        }
        else if (_names.Remove(name))
        {
            _nameChars -= name.Length;
            _placeholders.Remove(name);
            _unaccepted.Remove(name);
            if (!_isWildcard) _held.Remove(name);
        }
    }

    private void AddName(string name)
    {
        if (_names.Add(name)) _nameChars += name.Length;
        if (_names.Count > NamesMax || _nameChars > NameCharsMax) throw TooManyNames();
    }

    private AdsException TooManyNames() => new(
        GrpcCode.ResourceExhausted, $"the subscription to {type} exceeds {NamesMax} names or {NameCharsMax} characters");

    private void CancelRetry(string name)
    {
        _rejected.Remove(name);
        _retries.Remove(name);
    }

    private List<XdsResource>? FindUpserts()
    {
        _mayHaveUpserts = false;
        List<XdsResource>? changed = null;
        IReadOnlyList<XdsResource> items = Resources.Items;
        for (int i = 0; i < items.Count; i++)
        {
            if (!IsDue(items[i])) continue;
            (changed ??= []).Add(items[i]);
            _placeholders.Remove(items[i].Name);
        }

        return changed;
    }

    /// <summary>
    /// A resource that the client subscribes to by name is never removed. It may only be missing because its data has not been loaded, and
    /// the client unsubscribes once nothing refers to it.
    /// </summary>
    private List<string>? FindRemovals()
    {
        _mayHaveRemovals = false;
        if (!_isWildcard) return null;
        List<string> removed = [.. _held.Keys.Except(Resources.Items.Select(static resource => resource.Name))];
        return removed.Count > 0 ? removed : null;
    }
}
