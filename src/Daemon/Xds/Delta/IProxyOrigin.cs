using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Watches;

namespace Consul.Fast.Daemon.Xds.Delta;

/// <summary>Where the proxy of one stream is registered, which determines how its resources are watched. Not thread safe.</summary>
internal interface IProxyOrigin : IDisposable
{
    MeshWatcher Mesh { get; }

    /// <summary>Identifies the proxy in the queries of <see cref="Mesh"/>.</summary>
    string ProxyId { get; }

    /// <summary>Completes the phrase "to be registered" in a log message.</summary>
    string Location { get; }

    /// <summary>Returns the watch of the resources for a caller that is authorized for the proxy. The origin disposes it.</summary>
    /// <exception cref="AdsException">The stream must end.</exception>
    MeshWatch<ServedProxy> Watch(ResolvedToken caller, EnvoyVersion version);

    /// <summary>Starts a watch of the resources that need no certificate, for the same caller. The origin does not dispose it.</summary>
    MeshWatch<ServedProxy> WatchWithoutCertificates(ResolvedToken caller, EnvoyVersion version);

    /// <summary>Moves the pending signing requests of a service ahead of the others.</summary>
    void ExpediteCertificate(string service);

    /// <summary>Returns whether changed resources may be sent now. If not, the stream is woken when they may.</summary>
    bool TryBeginUpdate();
}

/// <summary>A proxy that is registered with this agent. Its resources are read with the token of its registration.</summary>
internal sealed class LocalProxyOrigin(AdsStream stream, MeshWatcher mesh, string proxyId) : IProxyOrigin
{
    private MeshWatch<ServedProxy>? _watch;

    public MeshWatcher Mesh => mesh;

    public string ProxyId => proxyId;

    public string Location => "with this agent";

    public MeshWatch<ServedProxy> Watch(ResolvedToken caller, EnvoyVersion version) =>
        _watch ??= mesh.WatchProxy(proxyId, new ServedProxyQuery(proxyId, version), stream.Wake, stream.HeaderToken);

    public MeshWatch<ServedProxy> WatchWithoutCertificates(ResolvedToken caller, EnvoyVersion version) =>
        mesh.WatchProxy(proxyId, new ServedProxyQuery(proxyId, version, LacksCertificates: true), stream.Wake, stream.HeaderToken);

    /// <summary>An agent sends the requests of its own proxies immediately.</summary>
    public void ExpediteCertificate(string service)
    {
    }

    public bool TryBeginUpdate() => true;

    public void Dispose() => _watch?.Dispose();
}
