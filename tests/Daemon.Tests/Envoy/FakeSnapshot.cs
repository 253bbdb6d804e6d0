using System.Buffers;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>
/// A snapshot for generator tests. Config entries, intentions and discovery chains come from a real state store, and other values from
/// <see cref="Set"/>. By default, there are certificates and no instances. All generated resources must follow <see cref="EnvoyRules"/>.
/// </summary>
internal sealed class FakeSnapshot : IMeshSnapshot, IDisposable
{
    private readonly TimerWheel _timers = new(new FakeTimeProvider());
    private readonly StateStore _store;
    private readonly Dictionary<MeshQuery, object?> _values = [];
    private readonly HashSet<MeshQuery> _rejected = [];
    private readonly Stack<MeshQuery> _computing = new();
    private readonly List<PeeringTrustBundle> _bundles = [];
    private readonly List<PeeredServiceName> _exports = [];
    private readonly List<PeeredServiceName> _imports = [];
    private ulong _index;

    public FakeSnapshot() => _store = new StateStore(new WatchHub(_timers), TimeProvider.System);

    public string TrustDomain { get; init; } = "td.consul";

    public MeshAgent Agent { get; set; } =
        new("dc1", "consul.", "", "127.0.160.2", ConnectEnabled: true, IntentionsAllowByDefault: true, SupportsIPv6: true);

    /// <summary>Issues the certificate for a leaf query, or returns null if the CA cannot sign.</summary>
    public Func<MeshQuery, IssuedCert?> Issue { get; init; } = static _ => new IssuedCert { CertPem = "CERTIFICATE", PrivateKeyPem = "KEY" };

    public ClusterState State => _store.Current;

    public SortedSet<string> Warnings { get; } = new(StringComparer.Ordinal);

    /// <summary>The queries that each derived query has read directly.</summary>
    public HashSet<(MeshQuery Reader, MeshQuery Read)> Reads { get; } = [];

    /// <summary>Creates an instance with one check.</summary>
    public static CheckServiceNode Instance(string address, long port, string status = "passing", string datacenter = "dc1") => new(
        new Node { Name = "node", Address = "192.0.2.1", Datacenter = datacenter },
        new NodeService { Id = $"{address}:{port}", Address = address, Port = port },
        [new HealthCheck { Status = status }]);

    /// <param name="value">Null for a value that is still loading.</param>
    public void Set<T>(MeshQuery<T> query, T? value)
        where T : class => _values[query] = value;

    /// <summary>Sets the Connect instances of a service in the local datacenter.</summary>
    public void SetInstances(string service, params CheckServiceNode[] instances) =>
        Set(new InstancesQuery(service, Agent.Datacenter, Connect: true), instances);

    public void AddPeer(string name, string trustDomain, params string[] roots) =>
        _bundles.Add(new PeeringTrustBundle { PeerName = name, TrustDomain = trustDomain, RootPems = roots });

    public void Export(string service, params string[] peers) =>
        _exports.AddRange(peers.Select(peer => new PeeredServiceName(new ServiceName(service), peer)));

    /// <summary>Sets the imported proxies of a peer's service.</summary>
    public void Import(string service, string peer, params CheckServiceNode[] instances)
    {
        _imports.Add(new PeeredServiceName(new ServiceName(service), peer));
        Set(new InstancesQuery(service, Agent.Datacenter, Connect: true) { Peer = peer }, instances);
    }

    public void Reject(MeshQuery query)
    {
        _values[query] = null;
        _rejected.Add(query);
    }

    /// <summary>Stores config entries, which are in the JSON of the HTTP API.</summary>
    public void Write(params IEnumerable<string> entries)
    {
        foreach (string json in entries)
        {
            Assert.True(ConfigEntryInput.TryRead(Encoding.UTF8.GetBytes(json), out IConfigEntry? entry, out string error), error);
            entry = ConfigEntryRules.Normalize(entry);
            Assert.Null(ConfigEntryRules.Check(entry));
            object? result = Apply(ConfigEntryRequest.Upsert, entry);
            Assert.True(FindEntries(entry.EntryKind, entry.Name) is [{ } stored] && stored.ModifyIndex == _index, $"{result}");
        }
    }

    public void Delete(string kind, string name)
    {
        object? result = Apply(ConfigEntryRequest.Delete, Assert.Single(FindEntries(kind, name)));
        Assert.True(FindEntries(kind, name) is [], $"{result}");
    }

    public T? Get<T>(MeshQuery<T> query)
        where T : class
    {
        if (_computing.TryPeek(out MeshQuery? reader)) Reads.Add((reader, query));
        if (_values.TryGetValue(query, out object? value)) return (T?)value;
        if (query is not DerivedQuery<T> derived) return (T?)GetDefault(query);
        _computing.Push(query);
        try
        {
            T? result = derived.Compute(this);
            if (query is ProxyQuery proxy && result is ProxyResources resources) EnvoyRules.AssertFollowed(resources, proxy.Version);
            return result;
        }
        finally
        {
            _computing.Pop();
        }
    }

    public bool IsRejected<T>(MeshQuery<T> query)
        where T : class => _rejected.Contains(query);

    public void Warn(string message) => Warnings.Add(message);

    public void Dispose() => _timers.Dispose();

    public object? Apply<T>(T request)
        where T : class, ICommandRequest
    {
        var command = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(request, command);
        object?[] results = [null];
        _store.Apply([new LogEntry(++_index, 1, EntryType.Command, command.WrittenSpan.ToArray())], results);
        return results[0];
    }

    private object? Apply(string operation, IConfigEntry entry) => Apply(new ConfigEntryRequest { Op = operation, Entry = entry });

    private object? GetDefault(MeshQuery query) => query switch
    {
        RootsQuery => new IndexedCARoots("root", TrustDomain, [new CARoot { Id = "root", Active = true, RootCert = "CERTIFICATE" }]),
        LeafQuery or GatewayLeafQuery => Issue(query),
        ConfigEntriesQuery entries => FindEntries(entries.Kind, entries.Name),
        IntentionsQuery intentions => new MatchedIntentions(
            IntentionList.Sorted(new[] { intentions.Service, ConfigEntryKinds.Wildcard }
                .SelectMany(name => FindEntries(ConfigEntryKinds.ServiceIntentions, name))
                .Cast<ServiceIntentionsConfigEntry>().SelectMany(IntentionList.Flatten)),
            HasPeers: _bundles.Count > 0),
        TrustBundleQuery peer => _bundles.FindAll(bundle => bundle.PeerName == peer.Peer),
        ConsumerBundlesQuery consumers => _bundles.FindAll(bundle =>
            consumers.Kind == ServiceKinds.MeshGateway || _exports.Contains(new(new ServiceName(consumers.Service), bundle.PeerName))),
        ImportedServicesQuery => _imports,
        ExportedServicesQuery => new IndexedExportedServiceList(SortedMap<IReadOnlyList<ServiceName>?>.Create(
            from export in _exports
            group export.ServiceName by export.Peer into peer
            select KeyValuePair.Create(peer.Key, (IReadOnlyList<ServiceName>?)[.. peer]))),
        ChainQuery chain => _store.Current.DiscoveryChain(
            new DiscoveryChainQuery(chain.Service, chain.Datacenter, Agent.Datacenter, TrustDomain)
            {
                OverrideProtocol = chain.Protocol,
                OverrideConnectTimeoutNs = chain.ConnectTimeoutNs,
                OverrideMeshGateway = chain.MeshGatewayMode,
            },
            watches: null).Value.Chain,
        AllowedDestinationsQuery => Array.Empty<ServiceName>(),
        InstancesQuery or PreparedInstancesQuery or MeshGatewaysQuery => Array.Empty<CheckServiceNode>(),
        _ => null,
    };

    private IConfigEntry[] FindEntries(string kind, string name) =>
        [.. _store.Current.ConfigEntries([kind], watches: null).Value.Where(entry => name.Length == 0 || entry.Name == name)];
}
