using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>Generates the listeners and clusters for traffic to a sidecar's application.</summary>
internal sealed class InboundResources(ProxyLayoutBuilder layout, ProxyContext proxy)
{
    private const string LocalCluster = "local_app";
    private const string PublicListener = "public_listener";
    private const string LocalClusterKey = "envoy_local_cluster_json";

    private readonly ServiceProxy _settings = proxy.Service.Proxy;
    private readonly string _protocol = proxy.Config.Text("protocol").ToLowerInvariant();

    private string BindAddress => proxy.Config.Text("bind_address") is { Length: > 0 } address ? address
        : proxy.Service.Address.Length > 0 ? proxy.Service.Address : Addresses.Any;

    public void AddLocalCluster() => layout.AddCluster(proxy.Config.Text(LocalClusterKey) is { Length: > 0 } json
        ? EscapeHatch.Cluster(LocalClusterKey, json) : CreateCluster(LocalCluster, _settings.LocalServicePort, _protocol));

    /// <summary>Adds the listener for other proxies, which requires mutual TLS and enforces the intentions.</summary>
    public void AddPublicListener(IssuedCert leaf, IReadOnlyList<Intention> intentions)
    {
        bool isHttp = AppProtocols.IsHttp(_protocol);
        var enforcer = new IntentionEnforcer(proxy.Snapshot, intentions, proxy.Mesh, proxy.Version);
        JsonObject tls = TlsContexts.MeshDownstream(proxy, leaf, _protocol);
        if (proxy.Config.Text("envoy_public_listener_json") is { Length: > 0 } json)
        {
            layout.AddListener(EscapeHatch.PublicListener(json, tls, enforcer, isHttp));
            return;
        }

        JsonObject chain = Listeners.FilterChain(
            CreateConnectionLimit(), isHttp ? CreateConnectionManager() : Listeners.TcpProxy(PublicListener, LocalCluster));
        chain["transport_socket"] = tls;
        enforcer.Protect(chain, isHttp);

        long port = proxy.Config.Number("bind_port", ushort.MaxValue) is > 0 and long bindPort ? bindPort : proxy.Service.Port;
        JsonObject listener = Listeners.Create(PublicListener, BindAddress, port, Listeners.Inbound, chain);
        Listeners.SetBalancing(listener, proxy.Config.Text("balance_inbound_connections"));
        layout.AddListener(listener);
    }

    /// <summary>Adds a listener for one path, without TLS or intentions.</summary>
    public void AddExposedPath(ExposePath path)
    {
        string protocol = path.Protocol.Length > 0 ? path.Protocol.ToLowerInvariant() : AppProtocols.Http;
        string cluster = LocalCluster;
        if (path.LocalPathPort != _settings.LocalServicePort)
        {
            cluster = $"exposed_cluster_{path.LocalPathPort}";
            layout.AddCluster(CreateCluster(cluster, path.LocalPathPort, protocol));
        }

        // A check's URL may have no path. An empty path must not expose the whole application.
        JsonObject route = Routes.Route(new JsonObject { ["cluster"] = cluster }, path.Path.Length > 0 ? path.Path : "/");
        string letters = string.Concat(path.Path.Where(char.IsAsciiLetterOrDigit));
        string name = $"exposed_path_filter_{letters}_{path.ListenerPort}";
        JsonObject chain = Listeners.FilterChain(ConnectionManagers.WithRoute(name, protocol, name, name, route));
        if (path.ParsedFromCheck) chain["filter_chain_match"] = new JsonObject { ["source_prefix_ranges"] = CreateAgentRanges() };
        layout.AddListener(Listeners.Create($"exposed_path_{letters}", BindAddress, path.ListenerPort, Listeners.Inbound, chain));
    }

    /// <summary>Returns the addresses from which the agent runs checks.</summary>
    private JsonArray CreateAgentRanges()
    {
        JsonArray ranges = new(Addresses.Range(Addresses.Loopback, 8), Addresses.Range(proxy.Snapshot.Agent.AdvertiseAddress));

        // Envoy rejects a repeated range.
        if (proxy.Snapshot.Agent is { SupportsIPv6: true, AdvertiseAddress: not "::1" }) ranges.Add((JsonNode)Addresses.Range("::1"));
        return ranges;
    }

    private JsonObject CreateCluster(string name, long port, string protocol)
    {
        JsonObject address = _settings.LocalServiceSocketPath.Length > 0
            ? Addresses.Pipe(_settings.LocalServiceSocketPath)
            : Addresses.Socket(_settings.LocalServiceAddress.Length > 0 ? _settings.LocalServiceAddress : Addresses.Loopback, port);
        JsonObject cluster = Clusters.Create(name, "STATIC", proxy.Config.Milliseconds("local_connect_timeout_ms") ?? 0);
        cluster["load_assignment"] = Assignments.Inline(name, new JsonObject { ["endpoint"] = new JsonObject { ["address"] = address } });
        Clusters.SetProtocol(cluster, protocol);
        return cluster;
    }

    private JsonObject? CreateConnectionLimit() => proxy.Config.Number("max_inbound_connections") is > 0 and long limit
        ? Listeners.Filter(
            "network.connection_limit", "ConnectionLimit",
            new JsonObject { ["stat_prefix"] = "inbound_connection_limit", ["max_connections"] = limit })
        : null;

    private JsonObject CreateConnectionManager()
    {
        var action = new JsonObject
        {
            ["cluster"] = LocalCluster,
            ["timeout"] = ReadTimeout("local_request_timeout_ms"),
            ["idle_timeout"] = ReadTimeout("local_idle_timeout_ms"),
        };
        return ConnectionManagers.WithRoute(PublicListener, _protocol, PublicListener, PublicListener, Routes.Route(action))
            .WithTracing(proxy).WithClientCertificate(proxy, _protocol);
    }

    private string? ReadTimeout(string key) => proxy.Config.Milliseconds(key) is { } timeout ? ProtoJson.Duration(timeout) : null;
}
