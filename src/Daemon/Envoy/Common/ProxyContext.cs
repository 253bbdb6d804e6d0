using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>The inputs that the resources of every proxy and gateway depend on.</summary>
/// <param name="Service">The registration of the proxy or gateway.</param>
/// <param name="Mesh">The mesh config entry; empty if there is none.</param>
internal sealed record ProxyContext(
    IMeshSnapshot Snapshot, NodeService Service, EnvoyVersion Version, IndexedCARoots Roots, MeshConfigEntry Mesh)
{
    public string Datacenter => Snapshot.Agent.Datacenter;

    /// <summary>The proxy's <c>Proxy.Config</c>.</summary>
    public OpaqueConfig Config => field ??= new OpaqueConfig(Service.Proxy.Config, Warn, "Proxy.Config");

    /// <returns>Null until the CA roots and the mesh config entry have been loaded.</returns>
    public static ProxyContext? Load(IMeshSnapshot snapshot, NodeService service, EnvoyVersion version)
    {
        IndexedCARoots? roots = snapshot.Get(new RootsQuery());
        IReadOnlyList<IConfigEntry>? mesh = snapshot.Get(new ConfigEntriesQuery(ConfigEntryKinds.Mesh, ConfigEntryKinds.Mesh));
        return roots is not { Roots.Count: > 0 } || mesh is null
            ? null : new ProxyContext(snapshot, service, version, roots, mesh is [MeshConfigEntry entry] ? entry : new MeshConfigEntry());
    }

    /// <summary>Reports a warning that names the proxy.</summary>
    public void Warn(string message) => Snapshot.Warn($"proxy {Service.Id}: {message}");

    /// <summary>Creates the config source for endpoints and routes, which is the ADS stream.</summary>
    public JsonObject CreateConfigSource() => new()
    {
        ["ads"] = new JsonObject(),
        ["resource_api_version"] = "V3",
        ["initial_fetch_timeout"] = Config.Milliseconds("xds_fetch_timeout_ms") is { } timeout ? ProtoJson.Duration(timeout) : null,
    };
}
