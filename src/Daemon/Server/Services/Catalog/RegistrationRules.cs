using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// The validation and defaults that the leader applies to nodes, services and checks before they enter the Raft log. Used by catalog
/// registration and by transactions.
/// </summary>
internal static class RegistrationRules
{
    /// <summary>Validates a node's name and ID. Returns an error message, or null if they are valid.</summary>
    public static string? CheckNode(string name, string id)
    {
        if (name.Length == 0) return "Must provide node";
        return id.Length == 0 || UuidText.CheckStrict(id) is not { } error ? null : "Bad node ID: " + error;
    }

    /// <summary>Validates a service, and defaults its ID to its name and its port to the default of its named ports.</summary>
    /// <returns>An error message, or null if the service is valid.</returns>
    public static string? Prepare(ref NodeService service)
    {
        service = service.WithDefaultPort();
        if (ServiceKindRules.Check(service) is { } error) return error;
        if (service.Id.Length > 0 && service.Service.Length == 0) return "Must provide service name with ID";
        if (service.Id.Length == 0) service = service with { Id = service.Service };
        return ServiceAddress.Validate(service.Address);
    }

    /// <summary>Adds the stored locality to a node that omits it, and that otherwise repeats the stored node.</summary>
    public static Node KeepLocality(Node node, ClusterState state) =>
        node.Locality is null && state.FindNodeByName(node.Name) is { Locality: not null } stored
        && (stored.Id, stored.Address) == (node.Id, node.Address)
        && SortedMap<string>.Same(stored.TaggedAddresses, node.TaggedAddresses) && SortedMap<string>.Same(stored.Meta, node.Meta)
            ? node with { Locality = stored.Locality } : node;

    /// <inheritdoc cref="KeepLocality(Node, ClusterState)"/>
    public static RegisterRequest KeepLocality(RegisterRequest request, ClusterState state) =>
        request.Locality is null && state.FindNodeByName(request.Node) is { Locality: not null } stored && Repeats(request, stored)
            ? request with { Locality = stored.Locality } : request;

    /// <summary>Returns whether a registration has a node's ID, addresses and metadata.</summary>
    public static bool Repeats(RegisterRequest request, Node node) => (request.Id, request.Address) == (node.Id, node.Address)
        && SortedMap<string>.Same(request.TaggedAddresses, node.TaggedAddresses) && SortedMap<string>.Same(request.NodeMeta, node.Meta);

    /// <summary>Fills in a check's node, ID and type if they are empty, and spells its node as the registration does.</summary>
    /// <param name="node">The name of the node that the check is registered with.</param>
    public static HealthCheck Complete(HealthCheck check, string node) => check with
    {
        Node = check.Node.Length == 0 || NodeSpellings.IsSameNode(check.Node, node) ? node : check.Node,
        CheckId = check.CheckId.Length == 0 ? check.Name : check.CheckId,
        Type = check.Type.Length == 0 ? GetType(check.Definition) : check.Type,
    };

    /// <summary>Returns the first check type that matches the definition, or an empty string if none does.</summary>
    private static string GetType(HealthCheckDefinition definition)
    {
        bool periodic = definition.IntervalNs > 0;
        bool script = definition.ScriptArgs is { Count: > 0 };
        if (periodic && definition.Grpc.Length > 0) return "grpc";
        if (periodic && definition.Http.Length > 0) return "http";
        if (definition.TtlNs > 0) return "ttl";
        if (periodic && definition.Tcp.Length > 0) return "tcp";
        if (periodic && definition.Udp.Length > 0) return "udp";
        if (definition.AliasNode.Length > 0 || definition.AliasService.Length > 0) return "alias";
        if (periodic && script && definition.DockerContainerId.Length > 0) return "docker";
        if (script) return "script";
        if (periodic && definition.H2Ping.Length > 0) return "h2ping";
        return periodic && definition.OsService.Length > 0 ? "os_service" : "";
    }
}
