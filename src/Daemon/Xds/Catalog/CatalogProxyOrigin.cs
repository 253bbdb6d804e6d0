using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Role;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Delta;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Daemon.Xds.Watches.Core;

namespace Consul.Fast.Daemon.Xds.Catalog;

/// <summary>
/// A proxy that is registered in the catalog, on a node without an agent. Its resources are read with the stream's token, and the stream
/// counts against the server's limit once it is authorized.
/// </summary>
/// <param name="mesh">The watcher whose sources are <see cref="CatalogSources"/>.</param>
internal sealed class CatalogProxyOrigin(
    AdsStream stream, MeshWatcher mesh, IProxyCatalog catalog, SigningQueue signings, CatalogProxyName name) : IProxyOrigin
{
    private MeshWatch<ServedProxy>? _watch;
    private string? _permissionsVersion;
    private IDisposable? _slot;
    private ITimer? _turn;
    private volatile bool _isDrained;
    private volatile bool _hasTurn;

    public MeshWatcher Mesh => mesh;

    public string ProxyId { get; } = name.ToString();

    public string Location => $"in the catalog on the node {name.Node}";

    public MeshWatch<ServedProxy> Watch(ResolvedToken caller, EnvoyVersion version)
    {
        // Only this status makes consul-dataplane switch to another server.
        if ((_slot ??= catalog.TryAddStream(Drain)) is null || _isDrained)
        {
            throw new AdsException(GrpcCode.ResourceExhausted, "this server has too many xDS streams open, please try another")
            {
                IsExpected = true,
            };
        }

        if (_watch is not null && _permissionsVersion == caller.PermissionsVersion) return _watch;

        // The previous watch ends last, so that the values that both watches share stay loaded.
        using MeshWatch<ServedProxy>? previous = _watch;
        _permissionsVersion = caller.PermissionsVersion;
        return _watch = mesh.Watch(new ServedProxyQuery(ProxyId, version), new MeshReader(stream.HeaderToken, caller), stream.Wake);
    }

    public MeshWatch<ServedProxy> WatchWithoutCertificates(ResolvedToken caller, EnvoyVersion version) => mesh.Watch(
        new ServedProxyQuery(ProxyId, version, LacksCertificates: true), new MeshReader(stream.HeaderToken, caller), stream.Wake);

    public void ExpediteCertificate(string service) => signings.Expedite(service);

    public bool TryBeginUpdate()
    {
        if (_turn is null && catalog.ReserveUpdate() is var wait && wait > TimeSpan.Zero)
            _turn = mesh.Time.CreateTimer(static origin => ((CatalogProxyOrigin)origin!).GrantTurn(), this, wait, Timeout.InfiniteTimeSpan);
        if (_turn is not null && !_hasTurn) return false;
        _turn?.Dispose();
        (_turn, _hasTurn) = (null, false);
        return true;
    }

    public void Dispose()
    {
        _watch?.Dispose();
        _slot?.Dispose();
        _turn?.Dispose();
    }

    private void Drain()
    {
        _isDrained = true;
        stream.Wake();
    }

    private void GrantTurn()
    {
        _hasTurn = true;
        stream.Wake();
    }
}
