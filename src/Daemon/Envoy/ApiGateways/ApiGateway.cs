using System.Globalization;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Gateways;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>
/// An API gateway forwards traffic from outside the mesh along the routes that are bound to its listeners. The generator binds the routes
/// itself, so it works with servers that store no statuses, and never combines an entry with the binding of an earlier version.
/// </summary>
internal sealed class ApiGateway(ProxyContext proxy, IssuedCert leaf, IReadOnlyDictionary<string, CompiledDiscoveryChain> chains)
{
    private readonly ProxyLayoutBuilder _layout = new();
    private readonly List<XdsResource> _secrets = [];
    private readonly HashSet<string> _services = [];

    public static ProxyLayout? Generate(ProxyContext proxy)
    {
        var source = new SnapshotBindingSource(proxy);
        IssuedCert? leaf = proxy.Snapshot.Get(new LeafQuery(proxy.Service.Service));
        if (source.Bind() is not { } bindings || leaf is null) return null;

        var gateway = new ApiGateway(proxy, leaf, source.Chains);
        BoundListener[] open = [.. bindings.Gateways.SelectMany(static bound => bound.Listeners).Where(static each => each.IsOpen)];
        bool sharesHosts = ApiGatewayRoutes.NeedsSharedHosts(open);
        foreach (IGrouping<long, BoundListener> port in open.GroupBy(static listener => listener.Definition.Port))
            gateway.AddPort([.. port], sharesHosts);
        return gateway._layout.Build() with { Secrets = new(gateway._secrets) };
    }

    /// <summary>Adds one Envoy listener for all open listeners of a port.</summary>
    private void AddPort(BoundListener[] listeners, bool sharesHosts)
    {
        ApiGatewayListener definition = listeners[0].Definition;
        string[] services = [.. listeners.SelectMany(static listener => listener.Routes).SelectMany(static route => route.ServiceNames)];
        foreach (string service in services.Where(_services.Add)) new ChainClusters(_layout, proxy, leaf, chains[service], new()).AddAll();

        bool isHttp = AppProtocols.IsHttp(definition.Protocol);
        string port = definition.Port.ToString(CultureInfo.InvariantCulture);
        if (isHttp) _layout.AddRoutes(new ApiGatewayRoutes(proxy, chains).Create(port, listeners, sharesHosts));

        GatewayCertificate[] certificates =
        [
            .. listeners.SelectMany(static listener => listener.Certificates)
                .DistinctBy(static certificate => (certificate.Entry.EntryKind, certificate.Entry.Name)),
        ];
        _secrets.AddRange(certificates.Select(static certificate => certificate.Entry).OfType<FileSystemCertificateConfigEntry>()
            .Select(ListenerCertificates.CreateSecret));
        foreach (string address in GatewayListeners.FindAddresses(proxy).Select(static bind => bind.Value.Address).Distinct())
        {
            IEnumerable<JsonObject> filterChains = certificates.Length > 0
                ? new ListenerCertificates(proxy, leaf, definition, CreateFilter).CreateChains(certificates)
                : [Listeners.FilterChain(CreateFilter(isHttp ? $"ingress_upstream_{port}" : chains[services[0]].GetStatPrefix()))];
            JsonObject json = Listeners.Create(
                isHttp ? definition.Protocol : services[0], address, definition.Port, Listeners.Outbound, filterChains);
            _layout.AddListener((certificates.Length > 0 ? json.WithTlsInspector() : json).WithAccessLogs(proxy));
        }

        JsonObject CreateFilter(string statPrefix) => isHttp
            ? ConnectionManagers.WithRds(proxy, statPrefix, definition.Protocol, port).WithTracing(proxy).WithNormalization(proxy)
            : Listeners.TcpProxy(statPrefix, chains[services[0]].GetClusterName());
    }
}
