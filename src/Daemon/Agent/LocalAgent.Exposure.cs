using Consul.Fast.Daemon.Checks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent;

/// <content>Exposed checks, which reach their service through its proxy because the service accepts no other connections.</content>
internal sealed partial class LocalAgent
{
    /// <summary>The addresses of proxies that expose checks, by destination service ID.</summary>
    private readonly Dictionary<string, string> _exposing = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The exposed checks by ID, with the proxy port and the original definition.</summary>
    private readonly Dictionary<string, (int Port, CheckType Own)> _exposed = new(StringComparer.Ordinal);

    /// <summary>Returns the paths that a proxy must expose for the checks of a service, in the order of their ports.</summary>
    public IReadOnlyList<ExposePath> GetExposedPaths(string serviceId)
    {
        lock (_gate)
        {
            return
            [
                .. _exposed
                    .Where(check => serviceId.Equals(state.Check(check.Key)?.ServiceId, StringComparison.OrdinalIgnoreCase))
                    .Select(static check => ExposedTarget.GetPath(check.Value.Own, check.Value.Port))
                    .OfType<ExposePath>()
                    .OrderBy(static path => path.ListenerPort),
            ];
        }
    }

    private int ExposedPort(string checkId) => _exposed.GetValueOrDefault(checkId).Port;

    /// <summary>Routes the checks of a proxy's service through the proxy, or directly if the proxy does not expose checks.</summary>
    private void ExposeChecks(NodeService proxy)
    {
        if (proxy.Kind != ServiceKinds.ConnectProxy || proxy.Proxy is not { DestinationServiceId: { Length: > 0 } serviceId }) return;
        if (!proxy.Proxy.Expose.Checks)
        {
            HideChecks(proxy.Proxy);
            return;
        }

        string address = proxy.Address.Length > 0 ? proxy.Address : "127.0.0.1";
        if (_exposing.TryGetValue(serviceId, out string? known) && known == address) return;
        _exposing[serviceId] = address;
        Redirect(serviceId);
    }

    private void HideChecks(ServiceProxy? proxy)
    {
        if (proxy is { DestinationServiceId: { Length: > 0 } serviceId } && _exposing.Remove(serviceId)) Redirect(serviceId);
    }

    /// <summary>Stops exposing checks through proxies that a reload has removed.</summary>
    private void HideOthers()
    {
        if (_exposing.Count == 0) return;
        HashSet<string> exposing = new(
            state.Services().Where(static service => service.Proxy is { Expose.Checks: true })
                .Select(static service => service.Proxy!.DestinationServiceId),
            StringComparer.OrdinalIgnoreCase);
        foreach (string serviceId in _exposing.Keys.Where(id => !exposing.Contains(id)).ToArray())
        {
            _exposing.Remove(serviceId);
            Redirect(serviceId);
        }
    }

    /// <summary>Restarts a service's checks with their current targets.</summary>
    private void Redirect(string serviceId)
    {
        foreach (HealthCheck check in state.Checks())
        {
            if (!check.ServiceId.Equals(serviceId, StringComparison.OrdinalIgnoreCase)) continue;
            CheckType? own = _exposed.TryGetValue(check.CheckId, out var exposed) ? exposed.Own : checks.GetType(check.CheckId);
            if (own?.Kind is CheckKind.Http or CheckKind.Grpc)
                checks.Start(ThroughProxy(serviceId, own with { Status = check.Status }), check.Output);
        }
    }

    /// <summary>Returns the definition to run: routed through the service's proxy if it exposes checks, otherwise unchanged.</summary>
    private CheckType ThroughProxy(string serviceId, CheckType own)
    {
        string id = own.CheckId;
        bool canGo = own.Kind is CheckKind.Http or CheckKind.Grpc;
        if (canGo && _exposing.TryGetValue(serviceId, out string? address) && PortFor(id) is { } port)
        {
            _exposed[id] = (port, own);
            state.SetExposedPort(id, port);
            return own with
            {
                ProxyHttp = own.Http.Length > 0 ? ExposedTarget.FromUrl(own.Http, address, port) : "",
                ProxyGrpc = own.Grpc.Length > 0 ? ExposedTarget.FromGrpc(own.Grpc, address, port) : "",
            };
        }

        if (_exposed.Remove(id)) state.SetExposedPort(id, 0);
        return own;
    }

    /// <summary>Returns the check's assigned port, or the first free port.</summary>
    private int? PortFor(string checkId)
    {
        if (_exposed.TryGetValue(checkId, out var exposed)) return exposed.Port;
        HashSet<int> taken = [.. _exposed.Values.Select(static other => other.Port)];
        for (int port = settings.ExposePortMin; port < settings.ExposePortMax; port++)
        {
            if (!taken.Contains(port)) return port;
        }

        logger.NoPortToExpose(checkId);
        return null;
    }
}
