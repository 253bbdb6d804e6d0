using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Delta.Core;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Xds.Delta;

/// <summary>
/// Serves one Envoy proxy over the delta protocol. The node ID names a proxy or gateway that is registered with this agent, and the
/// stream's token needs <c>service:write</c> on the service that it represents, because the resources contain that service's private key.
/// </summary>
internal sealed class DeltaSession(AdsStream stream, MeshWatcher mesh) : IDisposable
{
    private readonly DeltaCore _core = new();
    private MeshWatch<NodeService>? _registration;
    private MeshWatch<ServedProxy>? _proxy;

    // What the previous periodic check has seen.
    private int _intervals;
    private DeltaResponse[] _inFlight = [];

    public static async Task RunAsync(AdsStream stream, MeshWatcher mesh)
    {
        using var session = new DeltaSession(stream, mesh);
        await session.RunAsync();
    }

    public void Dispose()
    {
        _proxy?.Dispose();
        _registration?.Dispose();
    }

    private static EnvoyVersion VersionOf(AdsNode node) => node.Envoy switch
    {
        null or { Major: > 1 } => EnvoyVersion.Latest,
        { Major: 1, Minor: int minor } when minor >= EnvoyVersion.OldestSupported.Minor => new EnvoyVersion(minor),
        var old => throw new AdsException(GrpcCode.InvalidArgument, $"Envoy {old} is too old and is not supported by Consul"),
    };

    private static void Admit(Authorizer caller, NodeService proxy)
    {
        string service = proxy.Kind == ServiceKinds.ConnectProxy ? proxy.Proxy.DestinationServiceName : proxy.Service;
        if (!caller.MayWrite(AccessResource.Service, service)) throw new AdsException(GrpcCode.PermissionDenied, "permission denied");
    }

    private async Task RunAsync()
    {
        while (await stream.WaitAsync())
        {
            while (stream.ReadDeltaRequest() is { } request)
            {
                if (!_core.Receive(request, isEnvoy: stream.Node?.Envoy is not null))
                    stream.Warn($"ignoring the stale nonce {request.Nonce} of type {request.TypeUrl}");
            }

            if (_intervals != stream.Intervals) WarnIfStalled();
            if (stream.Node is not { } node || !Refresh(node, await stream.AuthorizeAsync(stream.HeaderToken))) continue;
            while (_core.Next() is { } response) await stream.WriteAsync(response);
        }
    }

    /// <summary>Checks the caller's permission, and passes the proxy's current resources to the core.</summary>
    /// <returns>False while the proxy is not registered or its data is being loaded.</returns>
    private bool Refresh(AdsNode node, Authorizer caller)
    {
        EnvoyVersion version = VersionOf(node);
        _registration ??= mesh.Watch(new LocalProxyQuery(node.Id), "", stream.Wake);
        if (_registration.Error is { } deregistered) throw new AdsException(GrpcCode.Unavailable, deregistered);
        if (_registration.Value is not { } registration) return false;
        Admit(caller, registration);

        _proxy ??= mesh.WatchProxy(node.Id, new ServedProxyQuery(node.Id, version), stream.Wake);
        if (_proxy.Error is { } error)
            throw new AdsException(GrpcCode.Unavailable, $"failed to generate all xDS resources from the snapshot: {error}");
        if (_proxy.Value is not { } proxy) return false;
        Admit(caller, proxy.Registration);
        _core.Update(proxy.Resources);
        return true;
    }

    private void WarnIfStalled()
    {
        DeltaResponse[] previous = _inFlight;
        (_intervals, _inFlight) = (stream.Intervals, [.. _core.InFlight]);
        if (_registration?.Value is null) stream.Warn("waiting for a proxy or gateway with this ID to be registered with this agent");
        else if (_proxy?.Value is null) stream.Warn("waiting for the proxy's data from the servers");
        else if (_inFlight.Intersect(previous).FirstOrDefault() is { } overdue)
            stream.Warn($"updates are paused until the client acknowledges response {overdue.Nonce} of type {overdue.Type}");
    }

    private sealed record ServedProxy(NodeService Registration, ProxyResources Resources);

    /// <summary>
    /// Pairs the resources with the registration that they belong to. If the ID is registered again for another service, the new resources
    /// are therefore never authorized by the old registration.
    /// </summary>
    private sealed record ServedProxyQuery(string ProxyId, EnvoyVersion Version) : DerivedQuery<ServedProxy>
    {
        public override ServedProxy? Compute(IMeshSnapshot snapshot) =>
            snapshot.Get(new LocalProxyQuery(ProxyId)) is { } registration
                && snapshot.Get(new ProxyQuery(ProxyId, Version)) is { } resources
                ? new ServedProxy(registration, resources) : null;
    }
}
