using System.Text.Json;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Checks.External;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>One entry of <c>/v1/internal/ui/nodes</c>.</summary>
internal sealed class CatalogNode
{
    /// <summary>Identifies consul-esm if its setting <c>consul_service</c> has renamed its service.</summary>
    private const string EsmCheckName = "Consul External Service Monitor Alive";

    private readonly SortedMap<string> _meta;

    public CatalogNode(JsonElement item)
    {
        Name = item.Text("Node");
        _meta = ReadMeta(item, "Meta");
        Checks = [.. item.Items("Checks").Select(check => new CatalogCheck(check, Name))];
        ILookup<string, CatalogCheck> critical = Checks.Where(static check => check.IsCritical)
            .ToLookup(static check => check.ServiceId, StringComparer.OrdinalIgnoreCase);
        Instances = [.. item.Items("Services").Select(service => ReadInstance(service, critical))];
        InactiveProxySettings = [.. item.Items("Services").Select(DescribeProxy).OfType<string>()];
    }

    public string Name { get; }

    public bool IsExternal => Matches(ExternalCheckConfig.DefaultNodeMeta);

    public bool HasAgent => Checks.Any(static check => check.IsOfAgent);

    /// <summary>Whether the node has an instance of consul-esm whose checks all pass.</summary>
    public bool RunsEsm => Instances.Any(instance => IsEsm(instance)
        && Checks.All(check => check.IsPassing || (check.ServiceId.Length > 0 && check.ServiceId != instance.Id)));

    public CatalogCheck[] Checks { get; }

    public CatalogInstance[] Instances { get; }

    public string[] InactiveProxySettings { get; }

    public static SortedMap<string> ReadMeta(JsonElement item, string name) =>
        SortedMap<string>.Create(item.Members(name).Select(static pair => KeyValuePair.Create(pair.Name, pair.Value.Text())));

    public bool Matches(SortedMap<string> pairs) => pairs.All(pair => _meta.TryGetValue(pair.Key, out string value) && value == pair.Value);

    private bool IsEsm(CatalogInstance instance) => instance.Service == ExternalDefinition.EsmService
        || Checks.Any(check => check.Name == EsmCheckName && check.ServiceId == instance.Id);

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

internal sealed class CatalogCheck(JsonElement item, string node)
{
    public string Id { get; } = item.Text("CheckID");

    public string Node => node;

    public string Name { get; } = item.Text("Name");

    /// <summary>Empty for a check of the node.</summary>
    public string ServiceId { get; } = item.Text("ServiceID");

    public string Output { get; } = item.Text("Output");

    public string Notes { get; } = item.Text("Notes");

    public bool IsCritical { get; } = item.Text("Status") == "critical";

    public bool IsPassing { get; } = item.Text("Status") == "passing";

    /// <summary>Whether the check has a definition, which an agent must run for its status to change.</summary>
    public bool NeedsRunner { get; } = item.Field("Definition") is { ValueKind: JsonValueKind.Object } definition
        && definition.GetPropertyCount() > 0
        && ExternalDefinition.NeedsRunner(RecordInput.HealthCheck(new JsonFields(item, "HealthCheck")).Definition);

    public bool IsTtl { get; } = item.Text("Type") == "ttl";

    /// <summary>Whether the check has the gossip status of the node's agent.</summary>
    public bool IsOfAgent => Id == LocalState.SerfCheckId;

    public bool IsMaintenance =>
        Id == LocalAgent.NodeMaintenanceCheckId || Id.StartsWith(LocalAgent.ServiceMaintenancePrefix, StringComparison.Ordinal);
}
