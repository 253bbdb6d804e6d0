using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// What the leader demands of nodes, services and checks before they go into the log, and what it fills in. Used by
/// registration and by transactions.
/// </summary>
internal static class RegistrationRules
{
    /// <summary>What is wrong with a node's name or id, or null.</summary>
    public static string? CheckNode(string name, string id)
    {
        if (name.Length == 0) return "Must provide node";
        return id.Length == 0 || UuidText.CheckStrict(id) is not { } fault ? null : "Bad node ID: " + fault;
    }

    /// <summary>Validates a service, and gives one without an id its name as id.</summary>
    /// <returns>Null when it is valid, otherwise the error.</returns>
    public static string? Prepare(ref NodeService service)
    {
        if (ServiceKindRules.Check(service) is { } fault) return fault;
        if (service.Id.Length > 0 && service.Service.Length == 0) return "Must provide service name with ID";
        if (service.Id.Length == 0) service = service with { Id = service.Service };
        return ServiceAddress.Fault(service.Address);
    }

    /// <summary>Fills in what a check leaves to be derived.</summary>
    /// <param name="node">Name of the node it is registered with.</param>
    public static HealthCheck Complete(HealthCheck check, string node) => check with
    {
        Node = check.Node.Length == 0 ? node : check.Node,
        CheckId = check.CheckId.Length == 0 ? check.Name : check.CheckId,
        Type = check.Type.Length == 0 ? TypeOf(check.Definition) : check.Type,
    };

    /// <summary>The kind of check that a definition describes: the first that applies, empty for none.</summary>
    private static string TypeOf(HealthCheckDefinition definition)
    {
        bool periodic = definition.IntervalNs > 0;
        bool script = definition.ScriptArgs is { Count: > 0 };
        if (periodic && definition.Grpc.Length > 0) return "grpc";
        if (periodic && definition.Http.Length > 0) return "http";
        if (definition.TtlNs > 0) return "ttl";
        if (periodic && definition.Tcp.Length > 0) return "tcp";
        if (definition.AliasNode.Length > 0 || definition.AliasService.Length > 0) return "alias";
        if (periodic && script && definition.DockerContainerId.Length > 0) return "docker";
        if (script) return "script";
        return periodic && definition.H2Ping.Length > 0 ? "h2ping" : "";
    }
}
