using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Delta.Core;
using Consul.Fast.Daemon.Xds.Watches;

namespace Consul.Fast.Daemon.Xds.Delta;

/// <summary>
/// Serves a running proxy that has reconnected, until this agent has its certificate. After the loss of a server, thousands of proxies wait
/// for the CA, and must still get endpoints and denials. Not thread safe.
/// </summary>
internal sealed class CertificateWait(AdsStream stream, IProxyOrigin origin, ResolvedToken caller, EnvoyVersion version) : IDisposable
{
    /// <summary>How long a listener with outdated intentions may wait for the certificate, before it is removed.</summary>
    internal static readonly TimeSpan DenialTimeout = TimeSpan.FromSeconds(2);

    private readonly MeshWatch<ServedProxy> _watch = origin.WatchWithoutCertificates(caller, version);
    private ITimer? _timer;
    private volatile bool _isOverdue;

    /// <summary>Null while data is being loaded, and if the configuration is invalid.</summary>
    public ServedProxy? Proxy => _watch.Value is { Error: null } proxy ? proxy : null;

    /// <summary>Call after each update of the core.</summary>
    public void EnforceIntentions(ListenerGuard guard, string service)
    {
        if (!guard.IsDenyWaiting) return;
        if (_isOverdue)
        {
            guard.StopWaitingForCertificate();
        }
        else if (_timer is null)
        {
            origin.ExpediteCertificate(service);
            _timer = origin.Mesh.Time.CreateTimer(
                static wait => ((CertificateWait)wait!).OnTimer(), this, DenialTimeout, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose()
    {
        _watch.Dispose();
        _timer?.Dispose();
    }

    private void OnTimer()
    {
        _isOverdue = true;
        stream.Wake();
    }
}
