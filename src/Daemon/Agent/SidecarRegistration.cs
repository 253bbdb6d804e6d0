using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Agent;

/// <summary>The sidecar proxy of a service definition, with the agent's defaults filled in. Has no side effects.</summary>
internal sealed record SidecarRegistration(NodeService Service, IReadOnlyList<CheckType> Checks, string Token)
{
    private const string Suffix = "-sidecar-proxy";
    private const string LocalAddress = "127.0.0.1";
    private const long CheckIntervalNs = 10_000_000_000;

    /// <summary>The sidecar's definition with defaults applied.</summary>
    public required ServiceDefinition Definition { get; init; }

    /// <summary>Returns the sidecar ID, which is derived from the service ID because a sidecar shares its service's lifecycle.</summary>
    public static string GetId(string serviceId) => serviceId + Suffix;

    /// <summary>Returns the fields needed to authorize a sidecar registration: its ID, name, destination service and token.</summary>
    public static (NodeService Service, string Token)? GetIdentity(ServiceDefinition definition, string token)
    {
        if (definition.Connect?.SidecarService is not { } sidecar) return null;
        string serviceId = definition.Id.Length > 0 ? definition.Id : definition.Name;
        return (
            new NodeService
            {
                Kind = GetKind(sidecar),
                Id = GetId(serviceId),
                Service = GetName(definition, sidecar),
                Proxy = Complete(sidecar.Proxy ?? ServiceProxy.None, definition, serviceId),
            },
            sidecar.Token.Length > 0 ? sidecar.Token : token);
    }

    /// <summary>
    /// Builds the sidecar registration. Returns null if the definition has no sidecar, or on error, with the message in <c>fault</c>.
    /// </summary>
    /// <param name="token">The service's token, used unless the sidecar has its own.</param>
    /// <param name="registered">The registered services, whose ports are taken.</param>
    public static SidecarRegistration? Create(
        ServiceDefinition definition, string token, AgentSettings settings, IReadOnlyList<NodeService> registered, out string? error)
    {
        error = null;
        if (definition.Connect?.SidecarService is not { } sidecar) return null;
        error = ServiceMeta.Check(sidecar.Kind, sidecar.Meta);
        if (error is not null) return null;
        string serviceId = definition.Id.Length > 0 ? definition.Id : definition.Name;
        string id = GetId(serviceId);
        long port = sidecar.Port > 0 ? sidecar.Port : FreePort(id, settings, registered);
        if (port == 0)
        {
            error = settings.SidecarPortMin < 1 || settings.SidecarPortMax < 1
                ? "no port provided for sidecar_service and auto-assignment disabled in config"
                : "no port provided for sidecar_service and none left in the configured range "
                    + $"[{settings.SidecarPortMin}, {settings.SidecarPortMax}]";
            return null;
        }

        ServiceProxy proxy = Complete(sidecar.Proxy ?? ServiceProxy.None, definition, serviceId);
        string address = sidecar.Address.Length > 0 ? sidecar.Address : definition.Address;
        ServiceDefinition complete = sidecar with
        {
            Kind = GetKind(sidecar),
            Id = id,
            Name = GetName(definition, sidecar),
            Tags = sidecar.Tags is { Count: > 0 } ? sidecar.Tags : definition.Tags,
            Meta = sidecar.Meta is { Count: > 0 } ? sidecar.Meta : definition.Meta,
            Locality = sidecar.Locality ?? definition.Locality,
            Address = address,
            Port = port,
            Proxy = proxy,
            Checks = sidecar.AllChecks.Any()
                ? sidecar.Checks : DefaultChecks(serviceId, address.Length > 0 ? address : proxy.LocalServiceAddress, port),
        };
        return new SidecarRegistration(
            ServiceConversion.ToService(complete) with { LocallyRegisteredAsSidecar = true },
            ServiceRegistration.GetChecks(complete),
            sidecar.Token.Length > 0 ? sidecar.Token : token)
        {
            Definition = complete,
        };
    }

    private static string GetKind(ServiceDefinition sidecar) => sidecar.Kind.Length > 0 ? sidecar.Kind : ServiceKinds.ConnectProxy;

    private static string GetName(ServiceDefinition service, ServiceDefinition sidecar) =>
        sidecar.Name.Length > 0 ? sidecar.Name : service.Name + Suffix;

    private static ServiceProxy Complete(ServiceProxy proxy, ServiceDefinition service, string serviceId)
    {
        proxy = proxy with
        {
            DestinationServiceName = proxy.DestinationServiceName.Length > 0 ? proxy.DestinationServiceName : service.Name,
            DestinationServiceId = proxy.DestinationServiceId.Length > 0 ? proxy.DestinationServiceId : serviceId,
        };
        bool isReachable = proxy.LocalServiceSocketPath.Length > 0
            || (proxy.LocalServiceAddress.Length > 0 && proxy.LocalServicePort > 0);
        if (isReachable) return proxy;
        if (service.SocketPath.Length > 0) return proxy with { LocalServiceSocketPath = service.SocketPath };
        return proxy with
        {
            LocalServiceAddress = proxy.LocalServiceAddress.Length > 0 ? proxy.LocalServiceAddress : LocalAddress,
            LocalServicePort = proxy.LocalServicePort > 0 ? proxy.LocalServicePort : service.Port,
        };
    }

    /// <summary>Returns the sidecar's existing port, or the first port that no service uses; 0 if none is available.</summary>
    private static long FreePort(string id, AgentSettings settings, IReadOnlyList<NodeService> registered)
    {
        if (settings.SidecarPortMin < 1) return 0;
        var used = new HashSet<long>();
        foreach (NodeService service in registered)
        {
            if (service.Port < settings.SidecarPortMin || service.Port > settings.SidecarPortMax) continue;
            if (service.Id.Equals(id, StringComparison.OrdinalIgnoreCase)) return service.Port;
            used.Add(service.Port);
        }

        for (long port = settings.SidecarPortMin; port <= settings.SidecarPortMax; port++)
        {
            if (!used.Contains(port)) return port;
        }

        return 0;
    }

    private static CheckType[] DefaultChecks(string serviceId, string address, long port) =>
    [
        new CheckType { Name = "Connect Sidecar Listening", Tcp = Endpoint(address, port), IntervalNs = CheckIntervalNs },
        new CheckType { Name = "Connect Sidecar Aliasing " + serviceId, AliasService = serviceId },
    ];

    private static string Endpoint(string address, long port) =>
        IPAddress.TryParse(address, out IPAddress? parsed) && parsed.AddressFamily == AddressFamily.InterNetworkV6
            ? $"[{address}]:{port}" : $"{address}:{port}";
}
