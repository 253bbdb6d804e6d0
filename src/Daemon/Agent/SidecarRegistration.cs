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
    public static string IdOf(string serviceId) => serviceId + Suffix;

    /// <summary>Returns the fields needed to authorize a sidecar registration: its ID, name, destination service and token.</summary>
    public static (NodeService Service, string Token)? WhoOf(ServiceDefinition definition, string token)
    {
        if (definition.Connect?.SidecarService is not { } asked) return null;
        string serviceId = definition.Id.Length > 0 ? definition.Id : definition.Name;
        return (
            new NodeService
            {
                Kind = KindOf(asked),
                Id = IdOf(serviceId),
                Service = NameOf(definition, asked),
                Proxy = Complete(asked.Proxy ?? ServiceProxy.None, definition, serviceId),
            },
            asked.Token.Length > 0 ? asked.Token : token);
    }

    /// <summary>
    /// Builds the sidecar registration. Returns null if the definition has no sidecar, or on error, with the message in <c>fault</c>.
    /// </summary>
    /// <param name="token">The service's token, used unless the sidecar has its own.</param>
    /// <param name="registered">The registered services, whose ports are taken.</param>
    public static SidecarRegistration? Of(
        ServiceDefinition definition, string token, AgentSettings settings, IReadOnlyList<NodeService> registered, out string? fault)
    {
        fault = null;
        if (definition.Connect?.SidecarService is not { } asked) return null;
        fault = ServiceMeta.Check(asked.Kind, asked.Meta);
        if (fault is not null) return null;
        string serviceId = definition.Id.Length > 0 ? definition.Id : definition.Name;
        string id = IdOf(serviceId);
        long port = asked.Port > 0 ? asked.Port : FreePort(id, settings, registered);
        if (port == 0)
        {
            fault = settings.SidecarPortMin < 1 || settings.SidecarPortMax < 1
                ? "no port provided for sidecar_service and auto-assignment disabled in config"
                : "no port provided for sidecar_service and none left in the configured range "
                    + $"[{settings.SidecarPortMin}, {settings.SidecarPortMax}]";
            return null;
        }

        ServiceProxy proxy = Complete(asked.Proxy ?? ServiceProxy.None, definition, serviceId);
        string address = asked.Address.Length > 0 ? asked.Address : definition.Address;
        ServiceDefinition complete = asked with
        {
            Kind = KindOf(asked),
            Id = id,
            Name = NameOf(definition, asked),
            Tags = asked.Tags is { Count: > 0 } ? asked.Tags : definition.Tags,
            Meta = asked.Meta is { Count: > 0 } ? asked.Meta : definition.Meta,
            Locality = asked.Locality ?? definition.Locality,
            Address = address,
            Port = port,
            Proxy = proxy,
            Checks = asked.AllChecks.Any()
                ? asked.Checks : DefaultChecks(serviceId, address.Length > 0 ? address : proxy.LocalServiceAddress, port),
        };
        return new SidecarRegistration(
            ServiceConversion.ToService(complete) with { LocallyRegisteredAsSidecar = true },
            ServiceRegistration.ChecksOf(complete),
            asked.Token.Length > 0 ? asked.Token : token)
        {
            Definition = complete,
        };
    }

    private static string KindOf(ServiceDefinition asked) => asked.Kind.Length > 0 ? asked.Kind : ServiceKinds.ConnectProxy;

    private static string NameOf(ServiceDefinition service, ServiceDefinition asked) =>
        asked.Name.Length > 0 ? asked.Name : service.Name + Suffix;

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
