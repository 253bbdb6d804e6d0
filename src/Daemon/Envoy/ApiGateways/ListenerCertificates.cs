using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Gateways;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>Builds the filter chains that terminate TLS on one port of an API gateway.</summary>
/// <param name="listener">A listener of the port. All of them have the same protocol, TLS versions and cipher suites.</param>
/// <param name="createFilter">Creates a chain's filter from its stat prefix.</param>
internal sealed class ListenerCertificates(
    ProxyContext proxy, IssuedCert leaf, ApiGatewayListener listener, Func<string, JsonObject> createFilter)
{
    private readonly MeshDirectionalTlsConfig _parameters = new()
    {
        MinVersion = listener.Tls.MinVersion,
        MaxVersion = listener.Tls.MaxVersion,
        CipherSuites = listener.Tls.CipherSuites is { Count: > 0 } suites ? suites : null,
    };

    /// <summary>Envoy reloads the files of a secret when they are replaced, but never the files that a listener names itself.</summary>
    /// <returns>A secret whose alternative has the path <c>DIR/./FILE</c> for the certificate.</returns>
    public static XdsResource CreateSecret(FileSystemCertificateConfigEntry files)
    {
        string path = files.Certificate;
        return Create(path).WithAlternative(Create(path.Insert(path.AsSpan().LastIndexOfAny('/', '\\') + 1, "./")));

        XdsResource Create(string certificate) => XdsResource.Create(ResourceType.Secret, new()
        {
            ["name"] = files.Name,
            ["tls_certificate"] = new JsonObject
            {
                ["certificate_chain"] = new JsonObject { ["filename"] = certificate },
                ["private_key"] = new JsonObject { ["filename"] = files.PrivateKey },
            },
        });
    }

    /// <summary>
    /// Of several certificates, each inline one gets a chain for its names. The last chain serves all other names, with the certificates
    /// in files, among which Envoy selects, or else with the gateway's leaf certificate.
    /// </summary>
    public IEnumerable<JsonObject> CreateChains(IReadOnlyList<GatewayCertificate> certificates)
    {
        string[] files = [.. from each in certificates where each.Entry is FileSystemCertificateConfigEntry select each.Entry.Name];
        if (certificates is [{ Entry: var only }])
            return [CreateChain(only.Name, only is InlineCertificateConfigEntry inline ? Present(inline) : Present(files))];

        // Envoy rejects a listener if two chains match the same name, so the first certificate keeps the name.
        HashSet<string> taken = [];
        List<JsonObject> chains = [];
        foreach (GatewayCertificate certificate in certificates)
        {
            string[] names = [.. certificate.ServerNames.Where(taken.Add)];
            if (names.Length > 0 && certificate.Entry is InlineCertificateConfigEntry entry)
                chains.Add(CreateChain(entry.Name, Present(entry)).ForServerNames(names));
        }

        return [.. chains, CreateChain("default", files.Length > 0 ? Present(files) : TlsContexts.FromLeaf(proxy, leaf, _parameters))];
    }

    private JsonObject Present(InlineCertificateConfigEntry certificate) => new()
    {
        ["tls_params"] = TlsContexts.Parameters(proxy, _parameters),
        ["tls_certificates"] = new JsonArray(
            TlsContexts.Present(PemText.Normalize(certificate.Certificate), PemText.Normalize(certificate.PrivateKey))),
    };

    private JsonObject Present(string[] secrets) => new()
    {
        ["tls_params"] = TlsContexts.Parameters(proxy, _parameters),
        ["tls_certificate_sds_secret_configs"] = secrets.Select(DynamicUpdates.ReferToSecret).ToJsonArray(),
    };

    private JsonObject CreateChain(string name, JsonObject common)
    {
        JsonObject chain = Listeners.FilterChain(createFilter($"ingress_upstream_{name}"));
        chain["transport_socket"] = TlsContexts.Downstream(common, listener.Protocol, requireClientCertificate: false);
        return chain;
    }
}
