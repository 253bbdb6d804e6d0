using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>ACL checks for catalog writes. They depend on the current catalog state.</summary>
internal static class CatalogAuthorization
{
    /// <param name="request">A request that has been validated and has its defaults filled in.</param>
    /// <returns>The error, or null if the request is allowed.</returns>
    public static string? Authorize(Authorizer authorizer, RegisterRequest request, IServerContext server)
    {
        if (authorizer == Authorizer.ManageAll) return null;
        ClusterState state = server.Store.Current;
        Node? node = state.FindNode(request.Node);
        bool writesNode = authorizer.MayWrite(AccessResource.Node, request.Node);
        if (!writesNode && Changes(request, node, server.Datacenter)) return AccessErrors.PermissionDenied;
        if (request.Service is { } service && !MayWrite(authorizer, service, state.NodeService(request.Node, service.Id)))
            return AccessErrors.PermissionDenied;
        foreach (HealthCheck check in request.Checks ?? [])
        {
            if (!string.Equals(check.Node, request.Node, StringComparison.Ordinal))
                return $"Node '{check.Node}' for check '{check.CheckId}' doesn't match register request node '{request.Node}'";
            if (check.ServiceId.Length > 0 && check.ServiceId == request.Service?.Id) continue;
            if (check.ServiceId.Length > 0 && state.NodeService(request.Node, check.ServiceId) is not { } other)
                return $"Unknown service '{check.ServiceId}' for check '{check.CheckId}'";
            bool mayWrite = check.ServiceId.Length == 0
                ? writesNode : authorizer.MayWrite(AccessResource.Service, state.NodeService(request.Node, check.ServiceId)!.Service);
            if (!mayWrite && !(writesNode && ChangesStatus(check, state))) return AccessErrors.PermissionDenied;
        }

        return null;
    }

    /// <summary>
    /// Returns whether a check changes the status of a registered check of the same service. Write permission on the node allows deleting
    /// that check, so it also allows this. An agent needs it once the service's own token is gone.
    /// </summary>
    private static bool ChangesStatus(HealthCheck check, ClusterState state) =>
        state.NodeCheck(check.Node, check.CheckId) is { } registered
        && registered.ServiceId == check.ServiceId
        && registered.Status != (check.Status.Length > 0 ? check.Status : CheckStatus.Critical);

    /// <summary>
    /// Checks a deregistration. Write permission on the node covers all its services and checks, so that its agent can clean up.
    /// </summary>
    public static string? Authorize(Authorizer authorizer, DeregisterRequest request, ClusterState state)
    {
        if (authorizer.MayWrite(AccessResource.Node, request.Node)) return null;
        string owner;
        if (request.ServiceId.Length > 0)
        {
            if (state.NodeService(request.Node, request.ServiceId) is not { } service) return $"Unknown service '{request.ServiceId}'";
            owner = service.Service;
        }
        else if (request.CheckId.Length > 0)
        {
            if (state.NodeCheck(request.Node, request.CheckId) is not { } check) return $"Unknown check '{request.CheckId}'";
            if (check.ServiceId.Length == 0) return AccessErrors.PermissionDenied;
            owner = check.ServiceName;
        }
        else
        {
            return AccessErrors.PermissionDenied;
        }

        return authorizer.MayWrite(AccessResource.Service, owner) ? null : AccessErrors.PermissionDenied;
    }

    /// <summary>
    /// Returns whether a service may be registered, replacing any service with the same ID. A proxy also needs write permission on its
    /// destination service.
    /// </summary>
    public static bool MayWrite(Authorizer authorizer, NodeService service, NodeService? replaced)
    {
        string destination = service.Kind == ServiceKinds.ConnectProxy ? service.Proxy.DestinationServiceName : "";
        return authorizer.MayWrite(AccessResource.Service, service.Service)
            && (replaced is null || authorizer.MayWrite(AccessResource.Service, replaced.Service))
            && (destination.Length == 0 || authorizer.MayWrite(AccessResource.Service, destination));
    }

    /// <summary>
    /// Returns whether the request creates or modifies the node. A service registration may repeat the node's current data without
    /// modifying it.
    /// </summary>
    private static bool Changes(RegisterRequest request, Node? node, string datacenter)
    {
        if (node is null) return true;
        if (request.SkipNodeUpdate) return false;
        return request.Id != node.Id
            || !request.Node.Equals(node.Name, StringComparison.OrdinalIgnoreCase)
            || request.Address != node.Address
            || request.Locality != node.Locality
            || (request.Datacenter.Length > 0 && request.Datacenter != datacenter)
            || !SortedMap<string>.Same(request.TaggedAddresses, node.TaggedAddresses)
            || !SortedMap<string>.Same(request.NodeMeta, node.Meta);
    }
}
