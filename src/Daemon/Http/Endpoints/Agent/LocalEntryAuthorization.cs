using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// ACL checks for changes to the agent's local services and checks. The methods return an error, or null if the change is allowed. Any
/// caller may learn that a service or check is unknown.
/// </summary>
internal static class LocalEntryAuthorization
{
    /// <summary>
    /// Checks that a service may be registered, possibly replacing another. A proxy also needs write permission on its destination service.
    /// </summary>
    public static string? AuthorizeService(Authorizer authorizer, NodeService service, LocalState state)
    {
        if (!authorizer.MayWrite(AccessResource.Service, service.Service)) return MissingService(service.Service);
        if (state.Service(service.Id) is { } replaced && !authorizer.MayWrite(AccessResource.Service, replaced.Service))
            return MissingService(replaced.Service);
        // A server's own service is only in the catalog. Deregistering a local service with its ID would remove it with the agent token.
        if (service.Id.Equals(LocalState.ConsulServiceId, StringComparison.OrdinalIgnoreCase)
            && !authorizer.MayWrite(AccessResource.Service, LocalState.ConsulServiceId))
            return MissingService(LocalState.ConsulServiceId);
        string destination = service.Kind == ServiceKinds.ConnectProxy ? service.Proxy.DestinationServiceName : "";
        return destination.Length == 0 || authorizer.MayWrite(AccessResource.Service, destination) ? null : MissingService(destination);
    }

    /// <summary>Checks that a registered service may be changed or removed.</summary>
    public static string? AuthorizeServiceChange(Authorizer authorizer, string id, LocalState state)
    {
        if (authorizer == Authorizer.ManageAll) return null;
        if (state.Service(id) is not { } service) return $"Unknown service {GoText.Quote(id)}";
        return authorizer.MayWrite(AccessResource.Service, service.Service) ? null : MissingService(service.Service);
    }

    /// <summary>
    /// Checks that a health check may be registered, possibly replacing another. A check for an unknown service is rejected elsewhere.
    /// </summary>
    public static string? AuthorizeCheck(Authorizer authorizer, string checkId, string serviceId, LocalState state)
    {
        if (authorizer == Authorizer.ManageAll) return null;
        string? rejection = serviceId.Length == 0 ? AuthorizeServiceCheck("", authorizer, state)
            : state.Service(serviceId) is { } service ? AuthorizeServiceCheck(service.Service, authorizer, state) : null;
        return rejection ?? (state.Check(checkId) is { } replaced ? AuthorizeServiceCheck(replaced.ServiceName, authorizer, state) : null);
    }

    /// <summary>Checks that a registered health check may be changed or removed.</summary>
    public static string? AuthorizeCheckChange(Authorizer authorizer, string id, LocalState state)
    {
        if (authorizer == Authorizer.ManageAll) return null;
        return state.Check(id) is { } check
            ? AuthorizeServiceCheck(check.ServiceName, authorizer, state)
            : $"Unknown check {GoText.Quote(id)}";
    }

    public static bool MayRead(Authorizer authorizer, HealthCheck check, LocalState state) => check.ServiceName.Length > 0
        ? authorizer.MayRead(AccessResource.Service, check.ServiceName) : authorizer.MayRead(AccessResource.Node, state.NodeName);

    private static string? AuthorizeServiceCheck(string service, Authorizer authorizer, LocalState state)
    {
        if (service.Length > 0) return authorizer.MayWrite(AccessResource.Service, service) ? null : MissingService(service);
        return authorizer.MayWrite(AccessResource.Node, state.NodeName) ? null : AccessErrors.Missing("node:write", state.NodeName);
    }

    private static string MissingService(string name) => AccessErrors.Missing("service:write", name);
}
