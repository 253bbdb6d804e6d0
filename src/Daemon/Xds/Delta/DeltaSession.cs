using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Delta.Core;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Daemon.Xds.Watches.Core;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Xds.Delta;

/// <summary>
/// Serves one Envoy proxy over the delta protocol. The node names a registered proxy or gateway, and the stream's token needs
/// <c>service:write</c> on the service that it represents, because the resources contain that service's private key.
/// </summary>
internal sealed class DeltaSession(AdsStream stream, Func<AdsStream, AdsNode, IProxyOrigin> findOrigin, TimeProvider time) : IDisposable
{
    /// <summary>How much a client may send before its token is checked. It suffices for the node ID, which the log should name.</summary>
    private const int UncheckedBytesMax = 64 * 1024;

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(20);

    private readonly DeltaCore _core = new(stream.Warn);
    private readonly long _start = time.GetTimestamp();
    private IProxyOrigin? _origin;
    private MeshWatch<ResolvedToken>? _permissions;
    private MeshWatch<NodeService>? _registration;
    private MeshWatch<ServedProxy>? _proxy;
    private CertificateWait? _wait;
    private ServedProxy? _latest;
    private ServedProxy? _served;
    private RejectionGauge? _rejections;
    private ITimer? _retryTimer;
    private volatile bool _isRetryDue;

    // What the previous periodic check has seen.
    private int _intervals;
    private DeltaResponse[] _inFlight = [];

    /// <summary>The first request identifies the proxy. Further requests wait until the token is authorized for that proxy.</summary>
    private bool ReadsRequests => stream.Node is null || _proxy is not null;

    public static async Task RunAsync(AdsStream stream, Func<AdsStream, AdsNode, IProxyOrigin> findOrigin, TimeProvider time)
    {
        using var session = new DeltaSession(stream, findOrigin, time);
        await session.RunAsync();
    }

    public void Dispose()
    {
        _origin?.Dispose();
        _wait?.Dispose();
        _registration?.Dispose();
        _permissions?.Dispose();
        _rejections?.Dispose();
        _retryTimer?.Dispose();
    }

    private static EnvoyVersion GetVersion(AdsNode node) => node.Envoy switch
    {
        null or { Major: > 1 } => EnvoyVersion.Latest,
        { Major: 1, Minor: int minor } when minor >= EnvoyVersion.OldestSupported.Minor => new EnvoyVersion(minor),
        var old => throw new AdsException(GrpcCode.InvalidArgument, $"Envoy {old} is too old and is not supported by Consul"),
    };

    private static string GetService(NodeService proxy) =>
        proxy.Kind == ServiceKinds.ConnectProxy ? proxy.Proxy.DestinationServiceName : proxy.Service;

    private static void Admit(ResolvedToken caller, NodeService proxy)
    {
        if (!caller.Authorizer.MayWrite(AccessResource.Service, GetService(proxy))) throw PermissionDenied();
        if (proxy.Kind.Length == 0)
            throw new AdsException(GrpcCode.Internal, "failed to watch proxy service: service must be a sidecar proxy or gateway");
    }

    private static AdsException GenerationFailed(string? error) =>
        new(GrpcCode.Unavailable, $"failed to generate all xDS resources from the snapshot: {error}");

    private static AdsException PermissionDenied() => new(GrpcCode.PermissionDenied, "permission denied");

    private async Task RunAsync()
    {
        while (await stream.WaitAsync(acceptsData: ReadsRequests))
        {
            while (ReadsRequests && stream.ReadDeltaRequest() is { } request) Receive(request);
            if (_intervals != stream.Intervals) WarnIfStalled();
            if (stream.Node is null && stream.ReceivedBytes <= UncheckedBytesMax) continue;

            // The resources are read before the token, so that nothing is sent that was written after the token lost a permission.
            ServedProxy? proxy = _proxy?.Value, interim = _wait?.Proxy;
            ResolvedToken caller = await stream.AuthorizeAsync(stream.HeaderToken);
            if (!caller.Authorizer.MayWriteAny(AccessResource.Service)) throw PermissionDenied();
            if (stream.Node is not { } node || !Refresh(node, caller, proxy, interim)) continue;
            RetryRejected();
            while (_core.Next() is { } response) await stream.WriteAsync(response);
            _rejections ??= new RejectionGauge(stream.Metrics, time, node.Id);
            _rejections.Set(_core.RejectedCount + (_proxy?.Value?.Error is null ? 0 : 1));
        }
    }

    private void Receive(DeltaRequest request)
    {
        if (stream.Node is not { } node) throw new AdsException(GrpcCode.InvalidArgument, "the first request must identify the node");
        if (!_core.Receive(request, isEnvoy: node.Envoy is not null))
            stream.Warn($"ignoring the stale nonce {request.Nonce} of type {request.TypeUrl}");
    }

    /// <summary>Checks the caller's permission, and passes the proxy's current resources to the core.</summary>
    /// <returns>False while the proxy is not registered or its data is being loaded.</returns>
    private bool Refresh(AdsNode node, ResolvedToken caller, ServedProxy? proxy, ServedProxy? interim)
    {
        EnvoyVersion version = GetVersion(node);
        _origin ??= findOrigin(stream, node);
        _permissions ??= _origin.Mesh.Watch(new PermissionsQuery(), stream.HeaderToken, stream.Wake);
        _registration ??= _origin.Mesh.Watch(new LocalProxyQuery(_origin.ProxyId), "", stream.Wake);
        if (_registration.Error is { } deregistered) throw new AdsException(GrpcCode.Unavailable, deregistered);
        if (_registration.Value is not { } registration) return false;
        Admit(caller, registration);

        if (_origin.Watch(caller, version) is var watch && watch != _proxy)
        {
            _proxy = watch;
            EndWait();
            stream.Wake();
            return false;
        }

        if (watch.Error is { } error) throw GenerationFailed(error);
        if (proxy is null) return _latest is null && _core.IsResumed && RefreshWithoutCertificate(_origin, caller, version, interim);
        Admit(caller, proxy.Registration);
        if (!ReferenceEquals(proxy, _latest) && !_origin.TryBeginUpdate()) return false;
        if (_latest is null)
            stream.Metrics.Series(MetricKind.Sample, "xds.server.streamStart").Record(time.GetElapsedTime(_start).TotalMilliseconds);
        _latest = proxy;
        _served = proxy.Error is null ? proxy : RetainServed(proxy);

        // Retained resources may belong to a service that the proxy represented earlier.
        Admit(caller, _served.Registration);
        _core.Update(_served.Resources!);
        EndWait();
        return true;
    }

    private bool RefreshWithoutCertificate(IProxyOrigin origin, ResolvedToken caller, EnvoyVersion version, ServedProxy? interim)
    {
        _wait ??= new CertificateWait(stream, origin, caller, version);
        if (interim is null) return false;
        Admit(caller, interim.Registration);
        _core.Update(interim.Resources!);
        _wait.EnforceIntentions(_core.Guard, GetService(interim.Registration));
        return true;
    }

    private void EndWait()
    {
        _wait?.Dispose();
        _wait = null;
    }

    /// <summary>
    /// Keeps the last resources of a sidecar whose configuration has become invalid. Its rules cannot be updated, so it loses its public
    /// listener as soon as a source loses access.
    /// </summary>
    private ServedProxy RetainServed(ServedProxy invalid)
    {
        if (_served is not { Resources: { } last, Access: { } enforced } || invalid.Access is null) throw GenerationFailed(invalid.Error);
        if (enforced.MayLoseAccess(invalid.Access))
        {
            stream.Warn($"removing the public listener, which cannot be updated to deny a source: {invalid.Error}");
            return _served with { Resources = last.WithoutProtectedListeners(), Access = AccessSummary.DenyAll };
        }

        stream.Warn($"keeping the last resources, because the configuration is invalid: {invalid.Error}");
        return _served;
    }

    /// <summary>Retries at an interval. A proxy that rejects nothing has no timer.</summary>
    private void RetryRejected()
    {
        if (_isRetryDue)
        {
            _retryTimer!.Dispose();
            (_retryTimer, _isRetryDue) = (null, false);
            _core.RetryRejected();
        }

        if (_retryTimer is not null || _core.RejectedCount == 0) return;
        _retryTimer = time.CreateTimer(
            static session => ((DeltaSession)session!).OnRetryTimer(), this, s_retryInterval, Timeout.InfiniteTimeSpan);
    }

    private void OnRetryTimer()
    {
        _isRetryDue = true;
        stream.Wake();
    }

    private void WarnIfStalled()
    {
        DeltaResponse[] previous = _inFlight;
        (_intervals, _inFlight) = (stream.Intervals, [.. _core.InFlight]);
        if (_registration?.Value is null)
            stream.Warn($"waiting for a proxy or gateway with this ID to be registered {_origin?.Location ?? "with this agent"}");
        else if (_proxy?.Value is null)
            stream.Warn($"waiting for the proxy's {(_wait?.Proxy is null ? "data" : "certificate")} from the servers");
        else if (_inFlight.Intersect(previous).FirstOrDefault() is { } overdue)
            stream.Warn($"updates are paused until the client acknowledges response {overdue.Nonce} of type {overdue.Type}");
    }
}
