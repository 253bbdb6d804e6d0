using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>Finds the exported resources that differ between two versions of the state, and offers them to the outbox.</summary>
internal sealed class PeerExporter(PeerSessionOptions options, PeerOutbox outbox)
{
    private readonly HashSet<PeerResourceType> _subscriptions = [];
    private ExportList _list = ExportList.Empty;
    private IReadOnlyList<CheckServiceNode> _gateways = [];
    private string _trustDomain = "";

    /// <summary>The catalog of the last services that were offered; null if all must be offered.</summary>
    private CatalogBaseline? _observed;

    /// <summary>The last list of exported services.</summary>
    public IReadOnlyList<string> Names => _list.Names;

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

    /// <summary>The cost depends on the changes, unless they alter the list or concern every sidecar service.</summary>
    private void ObserveCatalog(ClusterState state, string trustDomain, ExportEncoder encoder)
    {
        CatalogDelta? delta = _observed is null || trustDomain != _trustDomain ? null : state.FindChangesSince(_observed);
        (_observed, _trustDomain) = (new CatalogBaseline(state), trustDomain);
        if (delta is { Services.Count: 0, MeshServices.Count: 0, ConfigEntries.Count: 0 }) return;

        ExportList before = _list;
        List<string> meshChanges = [];
        if (delta is null || _list.IsOutdated(state, delta))
        {
            _list = new ExportList(state, options.Peering.Name, hasMesh: trustDomain.Length > 0);
            outbox.Offer(new(PeerResourceType.List), "exported-service-list", encoder.EncodeTexts(Names));
        }
        else
        {
            meshChanges = _list.UpdateMesh(state, delta);
        }

        if (!IsSubscribed(PeerResourceType.Service)) return;
        bool gatewaysDiffer = ReadGateways(state);
        foreach (string key in delta?.Services ?? [])
        {
            if (_list.Listed.TryGetValue(key, out string? name) && before.Listed.ContainsKey(key)) OfferService(state, name, encoder);
        }

        if (_list != before) OfferDifferences(state, before, offersAll: delta is null, encoder);
        IEnumerable<string> chains = gatewaysDiffer ? _list.InMesh : _list.FindAffectedChains(state, delta?.ConfigEntries ?? []);
        foreach (string key in meshChanges.Union(chains)) OfferService(state, ExportedSidecars.GetName(_list.Listed[key]), encoder);
    }

    private void OfferDifferences(ClusterState state, ExportList before, bool offersAll, ExportEncoder encoder)
    {
        foreach (string key in before.Listed.Keys.Where(key => !_list.Listed.ContainsKey(key)))
        {
            Withdraw(key);
            Withdraw(ExportedSidecars.GetName(key));
        }

        foreach ((string key, string name) in _list.Listed)
        {
            bool isNew = offersAll || before.Listed.GetValueOrDefault(key) != name;
            if (isNew) OfferService(state, name, encoder);

            // An empty sidecar service removes the one that the peer may still have from an earlier stream.
            if (isNew || _list.InMesh.Contains(key) != before.InMesh.Contains(key))
                OfferService(state, ExportedSidecars.GetName(name), encoder);
        }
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
            var key when _list.InMesh.Contains(key) =>
                SyntheticSidecars.Create(state, _list.Listed[key], _gateways, _trustDomain, options),
            _ => [],
        };
        outbox.Offer(PeerResourceKey.ForService(name), name, encoder.EncodeService(instances));
    }

    /// <summary>A name can be both listed and the sidecar service of a listed name; it is withdrawn once it is neither.</summary>
    private void Withdraw(string key)
    {
        if (_list.Listed.ContainsKey(key)) outbox.Offer(PeerResourceKey.ForService(key), key, []);
        else if (ExportedSidecars.FindDestination(key) is not { } destination || !_list.Listed.ContainsKey(destination))
            outbox.Withdraw(PeerResourceKey.ForService(key));
    }
}
