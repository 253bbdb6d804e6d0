using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>The TLS settings of an ingress listener. A listener inherits from its gateway, and a service from its listener.</summary>
/// <param name="IsEnabled">Whether the listener serves the gateway's leaf certificate, unless SDS provides a certificate.</param>
internal sealed record IngressTls(bool IsEnabled, string SdsCluster, string SdsCertificate, MeshDirectionalTlsConfig Parameters)
{
    /// <summary>An SDS cluster shows that TLS is intended, so a missing certificate must not result in plaintext.</summary>
    public bool LacksCertificate => this is { IsEnabled: false, SdsCertificate: "", SdsCluster.Length: > 0 };

    public static IngressTls Merge(GatewayTlsConfig gateway, GatewayTlsConfig? listener) => new IngressTls(
        gateway.Enabled || listener is { Enabled: true }, gateway.Sds?.ClusterName ?? "", gateway.Sds?.CertResource ?? "",
        new MeshDirectionalTlsConfig
        {
            MinVersion = Inherit(listener?.MinVersion, gateway.MinVersion),
            MaxVersion = Inherit(listener?.MaxVersion, gateway.MaxVersion),
            CipherSuites = listener?.CipherSuites ?? gateway.CipherSuites,
        }).WithSds(listener?.Sds);

    /// <summary>Returns the DNS names of the gateway's leaf certificate: none, unless a listener serves that certificate.</summary>
    public static IEnumerable<string> FindDnsNames(IngressGatewayConfigEntry entry, MeshAgent agent)
    {
        IngressListener[] listeners = [.. (entry.Listeners ?? []).Where(listener => Merge(entry.Tls, listener.Tls).IsEnabled)];
        if (listeners.Length == 0) return [];
        string[] domains = agent.AltDomain.Length > 0 ? [agent.Domain, agent.AltDomain] : [agent.Domain];
        IEnumerable<string> hosts = listeners.SelectMany(static listener => listener.Services ?? [])
            .SelectMany(static service => service.Hosts ?? []).Select(RemovePort).Where(static host => host != ConfigEntryKinds.Wildcard);
        return domains.SelectMany(domain => (string[])[$"*.ingress.{domain}", $"*.ingress.{agent.Datacenter}.{domain}"])
            .Union(hosts.Order(StringComparer.Ordinal));
    }

    public static string RemovePort(string host) => host.Split(':')[0];

    public IngressTls WithSds(GatewayTlsSdsConfig? sds) =>
        this with { SdsCluster = Inherit(sds?.ClusterName, SdsCluster), SdsCertificate = Inherit(sds?.CertResource, SdsCertificate) };

    /// <returns>Null for plaintext.</returns>
    public JsonObject? CreateSocket(ProxyContext proxy, IssuedCert leaf, string protocol)
    {
        JsonObject? common = SdsCertificate.Length > 0 ? FromSds(proxy) : IsEnabled ? TlsContexts.FromLeaf(proxy, leaf, Parameters) : null;
        return common is null ? null : TlsContexts.Downstream(common, protocol, requireClientCertificate: false);
    }

    private JsonObject FromSds(ProxyContext proxy)
    {
        var server = new JsonObject { ["envoy_grpc"] = new JsonObject { ["cluster_name"] = SdsCluster }, ["timeout"] = "5s" };
        var source = new JsonObject { ["api_type"] = "GRPC", ["transport_api_version"] = "V3", ["grpc_services"] = new JsonArray(server) };
        return new JsonObject
        {
            ["tls_params"] = TlsContexts.Parameters(proxy, Parameters),
            ["tls_certificate_sds_secret_configs"] = new JsonArray(new JsonObject
            {
                ["name"] = SdsCertificate,
                ["sds_config"] = new JsonObject { ["api_config_source"] = source, ["resource_api_version"] = "V3" },
            }),
        };
    }

    private static string Inherit(string? own, string inherited) => own is { Length: > 0 } ? own : inherited;
}
