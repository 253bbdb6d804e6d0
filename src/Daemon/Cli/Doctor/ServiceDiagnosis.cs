using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Finds services that are unhealthy or unchecked. Never suggests deregistering one: a failing service is expected to recover, and only
/// its owner knows whether a registration is obsolete.
/// </summary>
internal sealed class ServiceDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    private const string NodeCheck = "serfHealth";
    private const string Maintenance = "_service_maintenance:";
    private const string Permissions = "node:read and service:read";

    /// <param name="agent">Null if the token may not read the agent.</param>
    public async Task RunAsync(AgentInfo? agent)
    {
        if (!diagnosis.IsSelected(Areas.Services)) return;
        Reply reply = await client.GetAsync("/v1/internal/ui/nodes", new QueryText().Add("stale"));
        if (!reply.TryRead(ReadLocalNodes, out Node[]? nodes, out string error))
        {
            diagnosis.MarkUnknown([Areas.Services], error, Permissions);
            return;
        }

        // The catalog always contains the servers, so an empty list means that ACLs hid them.
        if (reply.IsFilteredByAcls || (nodes.Length == 0 && reply.DeniesByDefault))
            diagnosis.MarkUnknown([Areas.Services], $"ACLs hide nodes or services from this token (requires {Permissions})");
        diagnosis.MarkChecked(Areas.Services);
        foreach (Node node in nodes.Where(static node => node.Services.Length > 0))
            CheckNode(node, isQueriedAgent: client.IsLocalDatacenter && node.Name == agent?.Node);
        foreach (string message in nodes.SelectMany(static node => node.InactiveSettings)) diagnosis.AddAdvisory(Areas.Services, message);
    }

    private void CheckNode(Node node, bool isQueriedAgent)
    {
        if (node.Checks.FirstOrDefault(static check => check.Id == NodeCheck) is { Status: "critical" })
        {
            diagnosis.AddCritical(
                Areas.Services,
                $"the agent on {node.Name} has failed, so {Describe(node.Services)} excluded from DNS and health queries. "
                + "Restart the agent, or restore the network to it",
                remedies.FormatCurl("/v1/health/node/" + QueryText.EscapePath(node.Name)));
            return;
        }

        foreach (Check check in node.Checks.Where(static check => check.Status == "critical" && check.ServiceId.Length > 0))
        {
            if (check.Id.StartsWith(Maintenance, StringComparison.Ordinal)) ReportMaintenance(node, check, isQueriedAgent);
            else ReportFailure(node, check);
        }

        if (node.Checks.Length > 0 || node.IsExternal) return;
        diagnosis.AddWarning(
            Areas.Services,
            $"{node.Name} has no agent and no checks, so {Describe(node.Services)} always reported as healthy. "
            + "If this is intended, register the node with the metadata external-node=true",
            remedies.FormatCurl("/v1/catalog/node/" + QueryText.EscapePath(node.Name)));
    }

    private void ReportMaintenance(Node node, Check check, bool isQueriedAgent)
    {
        string reason = check.Notes.Length > 0 ? $" ({GetFirstLine(check.Notes)})" : "";
        string flags = ShellText.Command($"-disable -service={check.ServiceId}");
        diagnosis.AddWarning(
            Areas.Services,
            $"{check.ServiceId} on {node.Name} is in maintenance mode{reason}. When the work is done, disable it on {node.Name}",
            isQueriedAgent ? remedies.FormatForAgent("maint", flags) : remedies.FormatLocal($"maint {flags}"));
    }

    private void ReportFailure(Node node, Check check)
    {
        string cause = check.Type == "ttl" ? "no passing update for TTL check" : "failing check";
        diagnosis.AddWarning(
            Areas.Services,
            $"{check.ServiceId} on {node.Name} is critical; {cause} {GoText.Quote(check.Name)}: {GetFirstLine(check.Output)}",
            remedies.FormatCurl("/v1/health/checks/" + QueryText.EscapePath(check.ServiceName)));
    }

    private static string Describe(string[] services) =>
        services.Length == 1 ? $"its service {services[0]} is" : $"its {services.Length} services are";

    private static string GetFirstLine(string output)
    {
        string line = output.Trim().Split('\n')[0].Trim();
        return line.Length == 0 ? "(no output)" : line.Length > 120 ? line[..120] + "…" : line;
    }

    private static Check ReadCheck(JsonElement item) => new(
        item.Text("CheckID"), item.Text("Name"), item.Text("Status"), item.Text("Output"), item.Text("Notes"), item.Text("ServiceID"),
        item.Text("ServiceName"), item.Text("Type"));

    /// <summary>Skips imported nodes, whose failures only the peer can fix.</summary>
    private static Node[] ReadLocalNodes(JsonElement root) =>
        [.. root.Items().Where(static item => item.Text("PeerName").Length == 0).Select(ReadNode)];

    private static Node ReadNode(JsonElement item) => new(
        item.Text("Node"), item.Field("Meta").Text("external-node") == "true",
        [.. item.Items("Services").Select(static service => service.Text("ID"))], [.. item.Items("Checks").Select(ReadCheck)],
        [.. item.Items("Services").Select(service => DescribeProxy(item.Text("Node"), service)).OfType<string>()]);

    private static string? DescribeProxy(string node, JsonElement service) =>
        service.Field("Proxy") is { ValueKind: JsonValueKind.Object } proxy
            ? InactiveSettings.DescribeProxy($"{service.Text("ID")} on {node}", RecordInput.ServiceProxy(new JsonFields(proxy, "Proxy")))
            : null;

    private sealed record Check(
        string Id, string Name, string Status, string Output, string Notes, string ServiceId, string ServiceName, string Type);

    private sealed record Node(string Name, bool IsExternal, string[] Services, Check[] Checks, string[] InactiveSettings);
}
