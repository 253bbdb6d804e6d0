using System.Globalization;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Definitions;

/// <summary>
/// Additional validation rules for proxies, gateways and sidecars. Agents and servers share these rules, so that any service an agent
/// accepts can be synced.
/// </summary>
internal static class ServiceKindRules
{
    private const string Wildcard = "*";

    /// <summary>Returns all validation errors as one message, or null if the service is valid.</summary>
    public static string? Check(NodeService service)
    {
        List<string> errors = FindErrors(service);
        return errors.Count == 0 ? null : ErrorList.Format(errors);
    }

    /// <summary>Returns the validation errors in reporting order.</summary>
    public static List<string> FindErrors(NodeService service)
    {
        var errors = new List<string>();
        if (service.Kind == ServiceKinds.ConnectProxy) AddProxyErrors(service, errors);
        else if (ServiceKinds.IsProxy(service.Kind)) AddGatewayErrors(service, errors);
        NamedPortRules.AddErrors(service, errors);
        ServiceProxy proxy = service.Proxy;
        if (ProxySettingsRules.Check(proxy.MutualTlsMode, proxy.AccessLogs, proxy.EnvoyExtensions) is { } error)
            errors.Add($"Proxy.{error}");
        if (service.Connect.SidecarService is not { } sidecar) return errors;
        if (sidecar.Id.Length > 0) errors.Add("A SidecarService cannot specify an ID as this is managed by the agent");
        if (sidecar.Connect?.SidecarService is not null) errors.Add("A SidecarService cannot have a nested SidecarService");
        return errors;
    }

    private static void AddProxyErrors(NodeService service, List<string> errors)
    {
        string destination = service.Proxy.DestinationServiceName;
        if (string.IsNullOrWhiteSpace(destination))
            errors.Add("Proxy.DestinationServiceName must be non-empty for Connect proxy services");
        if (destination == Wildcard) errors.Add("Proxy.DestinationServiceName must not be a wildcard for Connect proxy services");
        if (service.Port == 0 && service.SocketPath.Length == 0) errors.Add("Port or SocketPath must be set for a Connect proxy");
        if (service.Connect.Native) errors.Add("A Proxy cannot also be Connect Native, only typical services");
        AddUpstreamErrors(service.Proxy.Upstreams ?? [], errors);
        AddExposeErrors(service.Proxy.Expose.Paths ?? [], errors);
    }

    private static void AddUpstreamErrors(IReadOnlyList<ProxyUpstream> upstreams, List<string> errors)
    {
        var destinations = new HashSet<(string Type, string Name, string Namespace, string Datacenter, string Peer)>();
        var addresses = new HashSet<string>(StringComparer.Ordinal);
        foreach (ProxyUpstream upstream in upstreams)
        {
            if (FindUpstreamError(upstream) is { } error)
            {
                errors.Add(error);
                continue;
            }

            if (!destinations.Add(
                (upstream.DestinationType, upstream.DestinationName, upstream.DestinationNamespace, upstream.Datacenter,
                    upstream.DestinationPeer)))
            {
                errors.Add(
                    $"upstreams cannot contain duplicates of [type={GoText.Quote(upstream.DestinationType)}, "
                    + $"name={GoText.Quote(upstream.DestinationName)}, namespace={GoText.Quote(upstream.DestinationNamespace)}, "
                    + $"datacenter={GoText.Quote(upstream.Datacenter)}]");
                continue;
            }

            string address = BindAddress(upstream);
            if (addresses.Add(address) || upstream.CentrallyConfigured) continue;
            errors.Add(
                "upstreams cannot contain duplicates by local bind address and port or unix path; "
                + $"{GoText.Quote(address)} is specified twice");
        }
    }

    private static string? FindUpstreamError(ProxyUpstream upstream)
    {
        if (upstream.DestinationType is not ("" or "service" or "prepared_query"))
            return $"unknown upstream destination type: {GoText.Quote(upstream.DestinationType)}";
        if (upstream.DestinationName.Length == 0) return "upstream destination name cannot be empty";
        if (upstream.DestinationPeer.Length > 0 && upstream.Datacenter.Length > 0)
            return "upstream cannot specify both destination peer and datacenter";
        if (upstream.DestinationPeer == Wildcard) return "upstream destination peer cannot be a wildcard";
        // A centrally configured upstream can match many destinations and has no listener of its own.
        if (upstream.CentrallyConfigured) return null;
        if (upstream.DestinationName == Wildcard) return "upstream destination name cannot be a wildcard";
        return (upstream.LocalBindPort != 0, upstream.LocalBindSocketPath.Length > 0) switch
        {
            (false, false) => "upstream local bind port or local socket path must be defined and nonzero",
            (true, true) => "only one of upstream local bind port or local socket path can be defined and nonzero",
            _ => null,
        };
    }

    private static string BindAddress(ProxyUpstream upstream)
    {
        string address = upstream.LocalBindAddress;
        if (upstream.LocalBindPort == 0 && address.Length == 0 && upstream.LocalBindSocketPath.Length > 0)
            return upstream.LocalBindSocketPath;
        if (address.Length == 0) address = "127.0.0.1";
        if (address.Contains(':', StringComparison.Ordinal)) address = $"[{address}]";
        return string.Create(CultureInfo.InvariantCulture, $"{address}:{upstream.LocalBindPort}");
    }

    private static void AddExposeErrors(IReadOnlyList<ExposePath> paths, List<string> errors)
    {
        var ports = new HashSet<long>();
        foreach (ExposePath path in paths)
        {
            if (path.Path.Length == 0) errors.Add("expose.paths: empty path exposed");
            if (!ports.Add(path.ListenerPort)) errors.Add("expose.paths: duplicate listener ports exposed");
            if (path.ListenerPort is <= 0 or > ushort.MaxValue)
                errors.Add(string.Create(CultureInfo.InvariantCulture, $"expose.paths: invalid listener port: {path.ListenerPort}"));
            string protocol = path.Protocol.ToLowerInvariant();
            if (protocol is not ("" or "http" or "http2"))
                errors.Add($"protocol '{protocol}' not supported for path: {path.Path}, must be in: [http http2]");
        }
    }

    private static void AddGatewayErrors(NodeService service, List<string> errors)
    {
        if (service.Port == 0 && service.Kind is not (ServiceKinds.IngressGateway or ServiceKinds.ApiGateway))
            errors.Add($"Port must be non-zero for a {service.Kind}");
        if (service.Connect.SidecarService is not null) errors.Add($"A {service.Kind} cannot have a sidecar service defined");
        ServiceProxy proxy = service.Proxy;
        Reject(proxy.DestinationServiceName.Length > 0, nameof(proxy.DestinationServiceName));
        Reject(proxy.DestinationServiceId.Length > 0, "DestinationServiceID");
        Reject(proxy.LocalServiceAddress.Length > 0, nameof(proxy.LocalServiceAddress));
        Reject(proxy.LocalServicePort != 0, nameof(proxy.LocalServicePort));
        Reject(proxy.LocalServiceSocketPath.Length > 0, nameof(proxy.LocalServiceSocketPath));
        Reject(proxy.Upstreams is { Count: > 0 }, nameof(proxy.Upstreams));

        void Reject(bool isSpecified, string field)
        {
            if (isSpecified) errors.Add($"The Proxy.{field} configuration is invalid for a {service.Kind}");
        }
    }
}
