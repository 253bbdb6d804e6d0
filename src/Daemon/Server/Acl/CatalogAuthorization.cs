using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// ACL checks for catalog writes. Rules match names exactly, while a write selects its record by ID, or by a name in any case. A write
/// therefore needs permission on the names in the request, and on those of every stored record that it replaces.
/// </summary>
internal readonly struct CatalogAuthorization(Authorizer authorizer, ClusterState state)
{
    /// <param name="request">
    /// A request that has been validated and has its defaults filled in. It skips the node update if the caller may not write the node.
    /// </param>
    /// <returns>The error, or null if the request is allowed.</returns>
    public string? Authorize(ref RegisterRequest request, string datacenter)
    {
        if (authorizer == Authorizer.ManageAll) return null;
        bool writesNode = MayWriteNode(request.Node);
        if (!writesNode)
        {
            if (ChangesNode(request, datacenter)) return AccessErrors.PermissionDenied;
            // The state machine also counts differences that need no permission, such as the case of the name.
            if (!request.SkipNodeUpdate) request = request with { SkipNodeUpdate = true };
        }

        // SkipNodeUpdate is no exemption, because a node that is removed before the command is applied is created with this ID.
        if (!MayTakeNodeId(request.Id, request.Node)) return AccessErrors.PermissionDenied;
        if (request.Service is { } service && !MayWriteService(request.Node, service)) return AccessErrors.PermissionDenied;
        foreach (HealthCheck check in request.Checks ?? [])
        {
            if (Authorize(check, request, writesNode) is { } error) return error;
        }

        return null;
    }

    /// <summary>
    /// Checks a deregistration. Write permission on the node covers all its services and checks, so that its agent can clean up.
    /// </summary>
    public string? Authorize(DeregisterRequest request)
    {
        if (MayWriteNode(request.Node)) return null;
        if (request.ServiceId.Length > 0)
        {
            if (state.NodeService(request.Node, request.ServiceId) is not { } service) return $"Unknown service '{request.ServiceId}'";
            return authorizer.MayWrite(AccessResource.Service, service.Service) ? null : AccessErrors.PermissionDenied;
        }

        if (request.CheckId.Length == 0) return AccessErrors.PermissionDenied;
        if (state.NodeCheck(request.Node, request.CheckId) is not { } check) return $"Unknown check '{request.CheckId}'";
        return MayWriteCheck(check) ? null : AccessErrors.PermissionDenied;
    }

    /// <param name="resource">The node itself, or its sessions.</param>
    public bool MayWriteNode(string name, AccessResource resource = AccessResource.Node) =>
        authorizer.MayWrite(resource, name)
        && (state.FindNodeByName(name) is not { } stored || stored.Name == name || authorizer.MayWrite(resource, stored.Name));

    /// <summary>Returns whether a node may have an ID. If another node has that ID, the write deletes the other node.</summary>
    public bool MayTakeNodeId(string id, string name) =>
        id.Length == 0 || state.FindNodeById(id) is not { } holder || ReferenceEquals(holder, state.FindNodeByName(name))
        || authorizer.MayWrite(AccessResource.Node, holder.Name);

    /// <summary>
    /// Returns whether a service may be registered, replacing any service with the same ID. A proxy also needs write permission on its
    /// destination service.
    /// </summary>
    public bool MayWriteService(string node, NodeService service)
    {
        string destination = service.Kind == ServiceKinds.ConnectProxy ? service.Proxy.DestinationServiceName : "";
        return authorizer.MayWrite(AccessResource.Service, service.Service)
            && (state.NodeService(node, service.Id) is not { } replaced || authorizer.MayWrite(AccessResource.Service, replaced.Service))
            && (destination.Length == 0 || authorizer.MayWrite(AccessResource.Service, destination));
    }

    /// <summary>
    /// Returns whether the caller may write the node or the stored instance that a check belongs to. The check's own service name only
    /// counts without such an instance: a request can misstate it, and it is outdated after the instance was renamed.
    /// </summary>
    public bool MayWriteCheck(HealthCheck check) => check.ServiceId.Length == 0
        ? MayWriteNode(check.Node)
        : authorizer.MayWrite(AccessResource.Service, state.NodeService(check.Node, check.ServiceId)?.Service ?? check.ServiceName);

    private string? Authorize(HealthCheck check, RegisterRequest request, bool writesNode)
    {
        if (!string.Equals(check.Node, request.Node, StringComparison.Ordinal))
            return $"Node '{check.Node}' for check '{check.CheckId}' doesn't match register request node '{request.Node}'";
        bool isOfRequestedService = check.ServiceId.Length > 0 && check.ServiceId == request.Service?.Id;
        if (!isOfRequestedService && check.ServiceId.Length > 0 && state.NodeService(request.Node, check.ServiceId) is null)
            return $"Unknown service '{check.ServiceId}' for check '{check.CheckId}'";
        HealthCheck? replaced = state.NodeCheck(check.Node, check.CheckId);
        if (writesNode && ChangesStatus(check, replaced)) return null;
        return (isOfRequestedService || MayWriteCheck(check)) && (replaced is null || MayWriteCheck(replaced))
            ? null : AccessErrors.PermissionDenied;
    }

    /// <summary>
    /// Returns whether a check changes the status of a registered check of the same service. Write permission on the node allows deleting
    /// that check, so it also allows this. An agent needs it once the service's own token is gone.
    /// </summary>
    private static bool ChangesStatus(HealthCheck check, HealthCheck? registered) =>
        registered is not null
        && registered.ServiceId == check.ServiceId
        && registered.Status != (check.Status.Length > 0 ? check.Status : CheckStatus.Critical);

    /// <summary>
    /// Returns whether the request creates or modifies the node. A service registration may repeat the node's current data without
    /// modifying it.
    /// </summary>
    private bool ChangesNode(RegisterRequest request, string datacenter)
    {
        if (state.FindNodeByName(request.Node) is not { } node) return true;
        if (request.SkipNodeUpdate) return false;
        return !RegistrationRules.Repeats(request, node) || request.Locality != node.Locality
            || (request.Datacenter.Length > 0 && request.Datacenter != datacenter);
    }
}
