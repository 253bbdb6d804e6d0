using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>Finds the exported resources that differ between two versions of the state, and offers them to the outbox.</summary>
internal sealed class PeerExporter(PeerSessionOptions options, PeerOutbox outbox)
{
    private readonly HashSet<PeerResourceType> _subscriptions = [];

    /// <summary>The exported names as they are listed, by their lowercased forms.</summary>
    private Dictionary<string, string> _listed = [];

    /// <summary>The lowercased names that are reachable through the mesh.</summary>
    private HashSet<string> _inMesh = [];

    private IReadOnlyList<CheckServiceNode> _gateways = [];
    private string _trustDomain = "";

    /// <summary>The state of the last services that were offered; null if all must be offered.</summary>
    private ClusterState? _observed;

    /// <summary>The last list of exported services.</summary>
    public IReadOnlyList<string> Names { get; private set; } = [];

    public bool IsSubscribed(PeerResourceType type) => _subscriptions.Contains(type);

    /// <summary>Takes effect at the next call of <see cref="Observe"/>.</summary>
    public void Subscribe(PeerResourceType type)
    {
        _subscriptions.Add(type);
        if (type == PeerResourceType.Service) _observed = null;
    }

    public void Observe(ClusterState state)
    {
        // An encoder retains the buffer of its largest resource, so none outlives this call.
        var encoder = new ExportEncoder();
        string trustDomain = PeerTrust.GetLocalDomain(state);
        if (IsSubscribed(PeerResourceType.List) || IsSubscribed(PeerResourceType.Service)) ObserveCatalog(state, trustDomain, encoder);
        if (IsSubscribed(PeerResourceType.Addresses) && !options.Peering.IsDialer
            && PeerRoutes.FindAdvertised(state) is { Count: > 0 } addresses)
        {
            outbox.Offer(new(PeerResourceType.Addresses), "server-addrs", encoder.EncodeTexts(addresses));
        }

        if (IsSubscribed(PeerResourceType.Bundle) && trustDomain.Length > 0 && state.CaRoots(watches: null).Value is { Count: > 0 } roots)
            outbox.Offer(new(PeerResourceType.Bundle), "roots", encoder.EncodeBundle(trustDomain, roots));
    }

    private void ObserveCatalog(ClusterState state, string trustDomain, ExportEncoder encoder)
    {
        CatalogDelta? delta = _observed is null || trustDomain != _trustDomain ? null : state.FindChangesSince(_observed);
        (_observed, _trustDomain) = (state, trustDomain);
        if (delta is { Services.Count: 0, HasConfigEntries: false }) return;
        (Dictionary<string, string> wasListed, HashSet<string> wasInMesh) = (_listed, _inMesh);
        bool isRelisted = delta is not { HasRegistrations: false, HasConfigEntries: false };
        if (isRelisted) ReadList(state, encoder);
        if (!IsSubscribed(PeerResourceType.Service)) return;

        bool sidecarsDiffer = ReadGateways(state) || delta is not { HasConfigEntries: false };
        foreach (string key in delta?.Services ?? [])
        {
            if (_listed.TryGetValue(key, out string? name) && wasListed.ContainsKey(key)) OfferService(state, name, encoder);
        }

        if (!isRelisted && !sidecarsDiffer) return;
        foreach (string key in wasListed.Keys.Where(key => !_listed.ContainsKey(key)))
        {
            Withdraw(key);
            Withdraw(ExportedSidecars.GetName(key));
        }

        foreach ((string key, string name) in _listed)
        {
            bool isNew = delta is null || wasListed.GetValueOrDefault(key) != name, isInMesh = _inMesh.Contains(key);
            if (isNew) OfferService(state, name, encoder);
            // An empty sidecar service removes the one that the peer may still have from an earlier stream.
            if (isNew || isInMesh != wasInMesh.Contains(key) || (isInMesh && sidecarsDiffer))
                OfferService(state, ExportedSidecars.GetName(name), encoder);
        }
    }

    private void ReadList(ClusterState state, ExportEncoder encoder)
    {
        string peer = options.Peering.Name;
        Names = state.ExportedServices(peer, watches: null).Value;
        _listed = new Dictionary<string, string>(Names.Count);
        foreach (string name in Names) _listed[name.ToLowerInvariant()] = name;
        _inMesh = _trustDomain.Length == 0
            ? [] : [.. state.ExportedMeshServices(peer, watches: null).Value.Select(static name => name.ToLowerInvariant())];
        outbox.Offer(new(PeerResourceType.List), "exported-service-list", encoder.EncodeTexts(Names));
    }

    /// <returns>Whether the local mesh gateways have changed in more than the output of their checks.</returns>
    private bool ReadGateways(ClusterState state)
    {
        IReadOnlyList<CheckServiceNode> before = _gateways;
        _gateways = state.ServiceDump(ServiceKinds.MeshGateway, watches: null).Value;
        return before.Count != _gateways.Count || before.Zip(_gateways).Any(static pair =>
            !ReferenceEquals(pair.First.Node, pair.Second.Node) || !ReferenceEquals(pair.First.Service, pair.Second.Service)
            || ExportEncoder.MergeChecks(pair.First.Checks) != ExportEncoder.MergeChecks(pair.Second.Checks));
    }

    /// <summary>A name that ends in <c>-sidecar-proxy</c> never exports the catalog's instances of that name.</summary>
    private void OfferService(ClusterState state, string name, ExportEncoder encoder)
    {
        IEnumerable<CheckServiceNode> instances = ExportedSidecars.FindDestination(name)?.ToLowerInvariant() switch
        {
            null => state.CheckServiceNodes(name, watches: null).Value.Where(static instance => instance.Service.Kind.Length == 0),
            var key when _inMesh.Contains(key) => SyntheticSidecars.Create(state, _listed[key], _gateways, _trustDomain, options),
            _ => [],
        };
        outbox.Offer(PeerResourceKey.ForService(name), name, encoder.EncodeService(instances));
    }

    /// <summary>A name can be both listed and the sidecar service of a listed name; it is withdrawn once it is neither.</summary>
    private void Withdraw(string key)
    {
        if (_listed.ContainsKey(key)) outbox.Offer(PeerResourceKey.ForService(key), key, []);
        else if (ExportedSidecars.FindDestination(key) is not { } destination || !_listed.ContainsKey(destination))
            outbox.Withdraw(PeerResourceKey.ForService(key));
    }
}
