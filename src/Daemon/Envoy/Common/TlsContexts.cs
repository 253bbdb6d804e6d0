using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds TLS contexts and the transport sockets that hold them.</summary>
internal static class TlsContexts
{
    /// <summary>An identity that no certificate has. An empty list of identities would accept every certificate.</summary>
    public const string NoIdentity = "spiffe://invalid";

    private const string Package = "envoy.extensions.transport_sockets.tls.v3.";
    private const string SpiffeValidator = "envoy.tls.cert_validator.spiffe";
    private const string NewestVersion = "TLSv1_3";

    /// <summary>Builds the transport socket for connections to other proxies.</summary>
    /// <param name="identities">The SPIFFE IDs that the peer may have. If there are none, any certificate of the mesh is accepted.</param>
    public static JsonObject MeshUpstream(ProxyContext proxy, IssuedCert leaf, string sni, IEnumerable<string> identities)
    {
        IEnumerable<string> names = identities.Distinct().Order(StringComparer.Ordinal);
        if (!DynamicUpdates.IsEnabled(proxy))
        {
            JsonObject inline = FromLeaf(proxy, leaf, proxy.Mesh.Tls?.Outgoing);
            MatchNames(proxy, inline, "URI", names);
            return Upstream(inline, sni);
        }

        JsonObject common = FromLeafSecret(proxy, proxy.Mesh.Tls?.Outgoing);
        common["combined_validation_context"] = new JsonObject
        {
            ["default_validation_context"] = RestrictNames(proxy, validation: [], "URI", names),
            ["validation_context_sds_secret_config"] = DynamicUpdates.ReferToSecret(DynamicUpdates.RootsSecret),
        };
        return Upstream(common, sni);
    }

    /// <summary>Builds the transport socket for connections to a peer's service, which trusts only that peer's roots.</summary>
    public static JsonObject PeerUpstream(ProxyContext proxy, IssuedCert leaf, PeerService service)
    {
        MeshDirectionalTlsConfig? settings = proxy.Mesh.Tls?.Outgoing;
        JsonObject common = DynamicUpdates.IsEnabled(proxy) ? FromLeafSecret(proxy, settings) : FromLeaf(proxy, leaf, settings);
        common["validation_context"] = new JsonObject { ["trusted_ca"] = Inline(service.Peer.Roots) };
        MatchNames(proxy, common, "URI", service.Connect.Identities.DefaultIfEmpty(NoIdentity));
        return Upstream(common, service.Connect.Sni);
    }

    /// <summary>Builds the transport socket for connections from other proxies, which must present a certificate.</summary>
    /// <param name="peers">The cluster peers whose certificates are accepted besides the local ones.</param>
    /// <param name="protocol">The protocol to offer with ALPN, or empty.</param>
    public static JsonObject MeshDownstream(ProxyContext proxy, IssuedCert leaf, TrustedPeers peers, string protocol = "")
    {
        JsonObject common = FromLeaf(proxy, leaf, proxy.Mesh.Tls?.Incoming);
        if (!peers.IsEmpty) common["validation_context"] = TrustByDomain(proxy.Roots, peers);
        return Downstream(common, protocol, requireClientCertificate: true);
    }

    /// <summary>Like <see cref="MeshDownstream"/> without peers, but loads the leaf certificate and the roots by SDS.</summary>
    public static JsonObject DynamicDownstream(ProxyContext proxy, string protocol)
    {
        JsonObject common = FromLeafSecret(proxy, proxy.Mesh.Tls?.Incoming);
        common["validation_context_sds_secret_config"] = DynamicUpdates.ReferToSecret(DynamicUpdates.RootsSecret);
        return Downstream(common, protocol, requireClientCertificate: true);
    }

    public static JsonObject Upstream(JsonObject common, string sni) =>
        Socket("UpstreamTlsContext", new JsonObject { ["common_tls_context"] = common, ["sni"] = sni });

    /// <param name="protocol">The protocol to offer with ALPN, or empty.</param>
    public static JsonObject Downstream(JsonObject common, string protocol, bool requireClientCertificate)
    {
        if (AppProtocols.IsHttp(protocol))
            common["alpn_protocols"] = AppProtocols.IsHttp2(protocol) ? new JsonArray("h2", "http/1.1") : new JsonArray("http/1.1");
        return Socket(
            "DownstreamTlsContext",
            new JsonObject { ["common_tls_context"] = common, ["require_client_certificate"] = requireClientCertificate });
    }

    /// <summary>Builds a <c>CommonTlsContext</c> that presents the leaf certificate and trusts the mesh's roots.</summary>
    public static JsonObject FromLeaf(ProxyContext proxy, IssuedCert leaf, MeshDirectionalTlsConfig? settings) => new()
    {
        ["tls_params"] = Parameters(proxy, settings),
        ["tls_certificates"] = new JsonArray(Present(leaf)),
        ["validation_context"] = Trust(proxy.Roots),
    };

    /// <summary>Builds a <c>TlsCertificate</c>.</summary>
    public static JsonObject Present(IssuedCert leaf) => Present(leaf.CertPem, leaf.PrivateKeyPem);

    /// <inheritdoc cref="Present(IssuedCert)"/>
    public static JsonObject Present(string certificatePem, string keyPem) =>
        new() { ["certificate_chain"] = Inline([certificatePem]), ["private_key"] = Inline([keyPem]) };

    /// <summary>Builds a validation context. It always has <c>trusted_ca</c>, without which Envoy accepts any certificate.</summary>
    public static JsonObject Trust(IndexedCARoots roots) =>
        new() { ["trusted_ca"] = Inline(roots.Roots.Select(static root => root.RootCert)) };

    /// <summary>Restricts the validation context of a <c>CommonTlsContext</c> to certificates with one of these names.</summary>
    /// <param name="type"><c>URI</c> or <c>DNS</c>.</param>
    public static void MatchNames(ProxyContext proxy, JsonObject common, string type, IEnumerable<string> names) =>
        RestrictNames(proxy, common["validation_context"]!.AsObject(), type, names);

    /// <summary>Builds <c>tls_params</c>.</summary>
    /// <exception cref="ResourceException">Envoy supports none of the cipher suites.</exception>
    public static JsonObject Parameters(ProxyContext proxy, MeshDirectionalTlsConfig? settings)
    {
        if (settings is null) return [];
        // Envoy's default maximum for outgoing connections is TLS 1.2, which would be below this minimum.
        string maximum = settings is { MinVersion: NewestVersion, MaxVersion: "" or "TLS_AUTO" } ? NewestVersion : settings.MaxVersion;
        return new JsonObject
        {
            ["tls_minimum_protocol_version"] = settings.MinVersion.Length > 0 ? settings.MinVersion : null,
            ["tls_maximum_protocol_version"] = maximum.Length > 0 ? maximum : null,
            ["cipher_suites"] = settings.CipherSuites is { } suites ? CipherSuites(proxy, suites) : null,
        };
    }

    public static bool SupportsCipherSuite(string suite) => TranslateCipherSuite(suite) is not null;

    /// <summary>Builds a <c>CommonTlsContext</c> that loads the leaf certificate by SDS. The caller adds the validation context.</summary>
    private static JsonObject FromLeafSecret(ProxyContext proxy, MeshDirectionalTlsConfig? settings) => new()
    {
        ["tls_params"] = Parameters(proxy, settings),
        ["tls_certificate_sds_secret_configs"] = new JsonArray(DynamicUpdates.ReferToSecret(DynamicUpdates.LeafSecret)),
    };

    /// <summary>Builds a validation context that verifies a certificate only against the roots of its own trust domain.</summary>
    private static JsonObject TrustByDomain(IndexedCARoots local, TrustedPeers peers)
    {
        JsonArray domains = peers.Items.DistinctBy(static peer => peer.TrustDomain)
            .Select(static peer => Domain(peer.TrustDomain, peer.Roots))
            .Append(Domain(local.TrustDomain, local.Roots.Select(static root => root.RootCert)))
            .OrderBy(static domain => (string?)domain["name"], StringComparer.Ordinal).ToJsonArray();
        JsonObject config = ProtoJson.Any(Package + "SPIFFECertValidatorConfig", new JsonObject { ["trust_domains"] = domains });
        return new() { ["custom_validator_config"] = new JsonObject { ["name"] = SpiffeValidator, ["typed_config"] = config } };

        static JsonObject Domain(string name, IEnumerable<string> roots) => new() { ["name"] = name, ["trust_bundle"] = Inline(roots) };
    }

    private static JsonObject RestrictNames(ProxyContext proxy, JsonObject validation, string type, IEnumerable<string> names)
    {
        IEnumerable<JsonObject> matchers = names.Select(static name => new JsonObject { ["exact"] = name });
        if (proxy.Version.NeedsLegacyMatchers)
        {
            validation["match_subject_alt_names"] = matchers.ToJsonArray();
            return validation;
        }

        validation["match_typed_subject_alt_names"] =
            matchers.Select(matcher => new JsonObject { ["san_type"] = type, ["matcher"] = matcher }).ToJsonArray();
        return validation;
    }

    private static JsonArray CipherSuites(ProxyContext proxy, IReadOnlyList<string> suites)
    {
        foreach (string unknown in suites.Where(static suite => !SupportsCipherSuite(suite)))
            proxy.Warn($"ignoring the cipher suite {unknown}, which Envoy does not support");

        // An empty list would enable Envoy's default suites.
        return suites.Select(TranslateCipherSuite).OfType<string>().ToJsonArray() is { Count: > 0 } names
            ? names : throw new ResourceException($"Envoy supports none of the configured cipher suites: {string.Join(", ", suites)}");
    }

    /// <summary>Translates an IANA name to the OpenSSL name that Envoy uses.</summary>
    private static string? TranslateCipherSuite(string suite) => suite switch
    {
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256" => "ECDHE-ECDSA-AES128-GCM-SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384" => "ECDHE-ECDSA-AES256-GCM-SHA384",
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256" => "ECDHE-ECDSA-CHACHA20-POLY1305",
        "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA" => "ECDHE-ECDSA-AES128-SHA",
        "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA" => "ECDHE-ECDSA-AES256-SHA",
        "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256" => "ECDHE-RSA-AES128-GCM-SHA256",
        "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384" => "ECDHE-RSA-AES256-GCM-SHA384",
        "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256" => "ECDHE-RSA-CHACHA20-POLY1305",
        "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA" => "ECDHE-RSA-AES128-SHA",
        "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA" => "ECDHE-RSA-AES256-SHA",
        "TLS_RSA_WITH_AES_128_GCM_SHA256" => "AES128-GCM-SHA256",
        "TLS_RSA_WITH_AES_256_GCM_SHA384" => "AES256-GCM-SHA384",
        "TLS_RSA_WITH_AES_128_CBC_SHA" => "AES128-SHA",
        "TLS_RSA_WITH_AES_256_CBC_SHA" => "AES256-SHA",
        _ => null,
    };

    private static JsonObject Socket(string context, JsonObject fields) =>
        new() { ["name"] = "tls", ["typed_config"] = ProtoJson.Any(Package + context, fields) };

    private static JsonObject Inline(IEnumerable<string> pemBlocks) =>
        new() { ["inline_string"] = string.Concat(pemBlocks.Select(static pem => pem.EndsWith('\n') ? pem : pem + "\n")) };
}
