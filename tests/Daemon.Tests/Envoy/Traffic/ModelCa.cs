using System.Collections.Concurrent;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Tests.Envoy.Traffic;

/// <summary>The CA of one cluster. Thread safe.</summary>
internal sealed class ModelCa
{
    private readonly ConcurrentDictionary<(MeshQuery Query, bool IsVault), IssuedCert> _issued = [];
    private readonly MeshCa _root;
    private readonly MeshCa _intermediate;
    private readonly string _intermediatePem;

    public ModelCa(string clusterId)
    {
        var id = new SpiffeSigning(clusterId);
        using SigningKey rootKey = SigningKey.Create(), key = SigningKey.Create();
        (Domain, RootPem) = (id.Host, MeshCa.CreateRoot(rootKey.Export(), clusterId, id, serial: 1, DateTimeOffset.UtcNow.AddHours(-1)));
        _root = MeshCa.Read(RootPem, rootKey.Export());
        _intermediatePem = _root.SignIntermediate(
            SigningRequest.Read(SigningRequest.CreateForCa("intermediate", id, key)), serial: 2, TimeSpan.FromDays(1), DateTimeOffset.UtcNow);
        _intermediate = MeshCa.Read(_intermediatePem, key.Export());
    }

    public string Domain { get; }

    public string RootPem { get; }

    /// <param name="isVault">Signs with an intermediate, and adds the common name as a DNS name, as Vault did for earlier versions.</param>
    public IssuedCert Issue(MeshQuery query, bool isVault) => _issued.GetOrAdd((query, isVault), _ =>
    {
        var leaf = query as LeafQuery;
        SpiffeId id = leaf is null ? new SpiffeMeshGateway(Domain, "dc1") : new SpiffeService(Domain, "dc1", leaf.Service);
        string[] names = $"{(isVault ? CommonNames.Read(id) : "")},{leaf?.DnsNames}".Split(',', StringSplitOptions.RemoveEmptyEntries);
        using var key = SigningKey.Create();
        string pem = (isVault ? _intermediate : _root).SignLeaf(
            SigningRequest.Read(SigningRequest.Create(id, key, names)), id, serial: 3, TimeSpan.FromDays(1), DateTimeOffset.UtcNow);
        return new IssuedCert { CertPem = isVault ? pem + _intermediatePem : pem, PrivateKeyPem = key.Export() };
    });
}
