using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Envoy.Jwt;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>Generates the listeners and clusters for traffic to a sidecar's application.</summary>
internal sealed class InboundResources(ProxyLayoutBuilder layout, ProxyContext proxy)
{
    public const string LocalCluster = "local_app";

    private const string LocalClusterKey = "envoy_local_cluster_json";

    private readonly ServiceProxy _settings = proxy.Service.Proxy;
    private readonly string _protocol = proxy.Config.Text("protocol").ToLowerInvariant();

    public static string GetBindAddress(ProxyContext proxy) => proxy.Config.Text("bind_address") is { Length: > 0 } address ? address
        : proxy.Service.Address.Length > 0 ? proxy.Service.Address : Addresses.Any;

    public void AddLocalCluster() => layout.AddCluster(proxy.Config.Text(LocalClusterKey) is { Length: > 0 } json
        ? EscapeHatch.Cluster(LocalClusterKey, json) : CreateCluster(LocalCluster, _settings.LocalServicePort, _protocol));

    /// <summary>Adds the public listener, unless <see cref="DynamicResourcesQuery"/> creates it, and the clusters for JWT keys.</summary>
    public void AddPublicListener(IssuedCert leaf, InboundAccess access)
    {
        var listener = new PublicListener(proxy, leaf, access);
        JwksClusters.Add(layout, proxy, listener.Providers);
        if (!listener.IsDynamic) layout.AddListener(listener.CreateInline());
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
        JsonObject listener = Listeners.Create(
            $"exposed_path_{letters}", GetBindAddress(proxy), path.ListenerPort, Listeners.Inbound, chain);
        layout.AddListener(listener.WithAccessLogs(proxy));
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
        cluster["load_assignment"] = Assignments.Inline(name, Assignments.Endpoint(address));
        Clusters.SetProtocol(cluster, protocol);
        return cluster;
    }
}
