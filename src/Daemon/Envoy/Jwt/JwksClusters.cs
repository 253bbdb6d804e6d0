using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Jwt;

/// <summary>Builds the clusters through which Envoy downloads the keys of JWT providers.</summary>
internal static class JwksClusters
{
    public static string GetName(JwtProviderConfigEntry provider) => $"jwks_cluster_{provider.Name}";

    /// <summary>Adds a cluster for each of these valid providers that has remote keys.</summary>
    public static void Add(ProxyLayoutBuilder layout, ProxyContext proxy, IEnumerable<JwtProviderConfigEntry> providers)
    {
        foreach (JwtProviderConfigEntry provider in providers)
        {
            if (provider.KeySet?.Remote is not { } keys) continue;
            var url = new Uri(keys.Uri);
            string name = GetName(provider), host = url.IdnHost;

            // A static cluster needs an IP address, and the other discovery types have no source of endpoints.
            string type = Addresses.IsIp(host) ? "STATIC" : keys.Cluster?.DiscoveryType == "LOGICAL_DNS" ? "LOGICAL_DNS" : "STRICT_DNS";
            JsonObject cluster = Clusters.Create(name, type, keys.Cluster?.ConnectTimeoutNs ?? 0);
            cluster["load_assignment"] = Assignments.Inline(name, Assignments.Endpoint(Addresses.Socket(host, url.Port)));
            if (url.Scheme == Uri.UriSchemeHttps) cluster["transport_socket"] = CreateSocket(proxy, provider.Name, keys, host);
            layout.AddCluster(cluster);
        }
    }

    private static JsonObject CreateSocket(ProxyContext proxy, string provider, RemoteJwks keys, string host)
    {
        JsonObject common = [];
        if (keys.Cluster?.Trust?.TrustedCa is { } ca)
        {
            common["validation_context"] = new JsonObject { ["trusted_ca"] = CreateSource(ca) };
            TlsContexts.MatchNames(proxy, common, Addresses.IsIp(host) ? "IP_ADDRESS" : "DNS", [host]);
        }
        else
        {
            proxy.Warn($"the key server of the JWT provider {GoText.Quote(provider)} is not verified; set JWKSCluster.TLSCertificates");
        }

        return TlsContexts.Upstream(common, keys.UseSni && !Addresses.IsIp(host) ? host : "");
    }

    private static JsonObject CreateSource(JwksTrustedCa ca) => ca switch
    {
        { Filename.Length: > 0 } => new() { ["filename"] = ca.Filename },
        { EnvironmentVariable.Length: > 0 } => new() { ["environment_variable"] = ca.EnvironmentVariable },
        { InlineString.Length: > 0 } => new() { ["inline_string"] = PemText.Normalize(ca.InlineString) },
        _ => new() { ["inline_bytes"] = Convert.ToBase64String(ca.InlineBytes ?? []) },
    };
}
