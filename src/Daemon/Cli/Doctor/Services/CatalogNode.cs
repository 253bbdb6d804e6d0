using System.Text.Json;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>One entry of <c>/v1/internal/ui/nodes</c>.</summary>
internal sealed class CatalogNode
{
    public CatalogNode(JsonElement item)
    {
        Name = item.Text("Node");
        IsExternal = item.Field("Meta").Text("external-node") == "true";
        Checks = [.. item.Items("Checks").Select(static check => new CatalogCheck(check))];
        ILookup<string, CatalogCheck> critical = Checks.Where(static check => check.IsCritical)
            .ToLookup(static check => check.ServiceId, StringComparer.OrdinalIgnoreCase);
        Instances = [.. item.Items("Services").Select(service => ReadInstance(service, critical))];
        InactiveProxySettings = [.. item.Items("Services").Select(DescribeProxy).OfType<string>()];
    }

    public string Name { get; }

    public bool IsExternal { get; }

    public CatalogCheck[] Checks { get; }

    public CatalogInstance[] Instances { get; }

    public string[] InactiveProxySettings { get; }

    /// <param name="critical">The node's critical checks by service ID, which is empty for the checks of the node itself.</param>
    private CatalogInstance ReadInstance(JsonElement service, ILookup<string, CatalogCheck> critical)
    {
        string id = service.Text("ID");
        CatalogCheck[] causes = [.. critical[""].OrderByDescending(static check => check.IsOfAgent), .. critical[id]];
        // A sidecar's alias check fails while its service is in maintenance mode.
        IEnumerable<CatalogCheck> related = causes.Concat(critical[service.Field("Proxy").Text("DestinationServiceID")]);
        CatalogCheck? cause = causes.Length == 0 ? null : related.FirstOrDefault(static check => check.IsMaintenance) ?? causes[0];
        return new CatalogInstance(service.Text("Service"), Name, id, cause);
    }

    private string? DescribeProxy(JsonElement service) => service.Field("Proxy") is { ValueKind: JsonValueKind.Object } proxy
        ? InactiveSettings.DescribeProxy($"{service.Text("ID")} on {Name}", RecordInput.ServiceProxy(new JsonFields(proxy, "Proxy")))
        : null;
}

/// <param name="Cause">
/// The check that excludes the instance from DNS; null if it is healthy. Maintenance mode takes precedence, because other checks are
/// expected to fail meanwhile.
/// </param>
internal sealed record CatalogInstance(string Service, string Node, string Id, CatalogCheck? Cause);

internal sealed class CatalogCheck(JsonElement item)
{
    private readonly string _id = item.Text("CheckID");

    public string Name { get; } = item.Text("Name");

    /// <summary>Empty for a check of the node.</summary>
    public string ServiceId { get; } = item.Text("ServiceID");

    public string Output { get; } = item.Text("Output");

    public string Notes { get; } = item.Text("Notes");

    public bool IsCritical { get; } = item.Text("Status") == "critical";

    public bool IsTtl { get; } = item.Text("Type") == "ttl";

    /// <summary>Whether the check has the gossip status of the node's agent.</summary>
    public bool IsOfAgent => _id == LocalState.SerfCheckId;

    public bool IsMaintenance =>
        _id == LocalAgent.NodeMaintenanceCheckId || _id.StartsWith(LocalAgent.ServiceMaintenancePrefix, StringComparison.Ordinal);
}
