using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Tests.Envoy.Features;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Peers;

/// <summary>Adds the peer <c>east</c>, with the trust domain <c>east.consul</c>, and a mesh gateway to the sidecar's fixture.</summary>
public abstract class PeerFixture : FeatureFixture
{
    private protected const string EastDb = "db.default.east.external.east.consul";

    private protected PeerFixture()
    {
        Snapshot.AddPeer("east", "east.consul", EastRoot);
        Snapshot.Set(new ServiceNamesQuery(), []);
        Snapshot.Set(new DatacentersQuery(), ["dc1"]);
    }

    private protected static string EastRoot { get; } = CreateRoot();

    private protected static string OtherRoot { get; } = CreateRoot();

    private protected static NodeService MeshGateway { get; } =
        new() { Kind = ServiceKinds.MeshGateway, Id = "mgw", Service = "gateway", Address = "10.0.0.9", Port = 8443 };

    /// <summary>Creates an imported proxy of a service in <c>east</c>.</summary>
    /// <param name="sni">Null for the SNI that an honest peer sends.</param>
    private protected static CheckServiceNode Imported(
        string address, string service = "db", string protocol = "tcp", string status = "passing", string? sni = null)
    {
        CheckServiceNode instance = FakeSnapshot.Instance(address, 8443, status);
        var meta = new PeeringServiceMeta
        {
            Sni = [sni ?? $"{service}.default.default.west.external.east.consul"],
            SpiffeId = [$"spiffe://east.consul/ns/default/dc/dc1/svc/{service}"],
            Protocol = protocol,
        };
        return instance with { Service = instance.Service with { Connect = instance.Service.Connect with { PeerMeta = meta } } };
    }

    private protected void AddPeerUpstream(string gatewayMode = "") => AddUpstream(
        new ProxyUpstream { DestinationName = "db", DestinationPeer = "east", LocalBindPort = 9100, MeshGateway = new(gatewayMode) });

    private static string CreateRoot()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 root = new CertificateRequest("CN=root", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
        return root.ExportCertificatePem() + "\n";
    }
}
