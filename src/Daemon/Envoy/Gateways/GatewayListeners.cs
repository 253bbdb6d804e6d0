using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>The addresses that gateways listen on, and listeners that select a filter chain by SNI.</summary>
internal static class GatewayListeners
{
    /// <summary>Returns the named addresses in the order of their names. An address with several names is returned once.</summary>
    public static IEnumerable<KeyValuePair<string, ServiceAddress>> FindAddresses(ProxyContext proxy)
    {
        (NodeService gateway, OpaqueConfig config) = (proxy.Service, proxy.Config);
        List<KeyValuePair<string, ServiceAddress>> addresses = [];
        if (!config.Flag(ChooseKey("no_default_bind"))) addresses.Add(new("default", new(gateway.Address, gateway.Port)));
        if (config.Flag(ChooseKey("bind_tagged_addresses"))) addresses.AddRange(gateway.TaggedAddresses ?? SortedMap<ServiceAddress>.Empty);
        if (config.Block(ChooseKey("bind_addresses")) is { } binds)
        {
            foreach (string name in binds.Keys)
            {
                if (binds.Block(name) is { } bind)
                    addresses.Add(new(name, new(bind.Text("address"), bind.Number("port", ushort.MaxValue) ?? 0)));
            }
        }

        return addresses.Select(static pair => pair.Value.Address.Length > 0 ? pair : new(pair.Key, new(Addresses.Any, pair.Value.Port)))
            .OrderBy(static pair => pair.Key, StringComparer.Ordinal).DistinctBy(static pair => pair.Value);

        // Consul's first gateways were mesh gateways, whose keys work for every kind.
        string ChooseKey(string name) =>
            config.Keys.Contains($"envoy_mesh_gateway_{name}") && !config.Keys.Contains($"envoy_gateway_{name}")
                ? $"envoy_mesh_gateway_{name}" : $"envoy_gateway_{name}";
    }

    /// <summary>Makes a listener read the SNI of its connections.</summary>
    public static JsonObject WithTlsInspector(this JsonObject listener)
    {
        listener["listener_filters"] = new JsonArray(Listeners.Filter("listener.tls_inspector", "TlsInspector"));
        return listener;
    }

    /// <summary>Restricts a filter chain to connections with one of these SNI values.</summary>
    public static JsonObject ForServerNames(this JsonObject chain, params IEnumerable<string> names)
    {
        chain["filter_chain_match"] = new JsonObject { ["server_names"] = names.ToJsonArray() };
        return chain;
    }
}
