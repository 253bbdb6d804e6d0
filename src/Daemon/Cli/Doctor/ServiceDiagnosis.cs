using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Finds services that are unhealthy or unchecked. A large fleet always has some failures, so a service that still has a healthy instance
/// gets only an advisory. Never suggests deregistering a service: only its owner knows whether a registration is obsolete.
/// </summary>
internal sealed class ServiceDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    private const string Permissions = "node:read and service:read";

    /// <summary>Failed agents beyond both this number and <see cref="OrdinaryFailureShare"/> suggest a common cause.</summary>
    private const int OrdinaryFailures = 3;
    private const double OrdinaryFailureShare = 0.05;

    private readonly ExternalCheckDiagnosis _external = new(client, diagnosis, remedies);

    /// <param name="agent">Null if the token may not read the agent.</param>
    public async Task RunAsync(AgentInfo? agent)
    {
        if (!diagnosis.IsSelected(Areas.Services)) return;
        Reply reply = await client.GetAsync("/v1/internal/ui/nodes", new QueryText().Add("stale"));
        if (!reply.TryRead(ReadLocalNodes, out CatalogNode[]? nodes, out string error))
        {
            diagnosis.MarkUnknown([Areas.Services], error, Permissions);
            return;
        }

        // The catalog always contains the servers, so an empty list means that ACLs hid them.
        if (reply.IsFilteredByAcls || (nodes.Length == 0 && reply.DeniesByDefault))
            diagnosis.MarkUnknown([Areas.Services], $"ACLs hide nodes or services from this token (requires {Permissions})");
        diagnosis.MarkChecked(Areas.Services);
        CheckAgents(nodes);
        await _external.FindProblemsAsync(nodes, agent);
        // Only the first findings are printed, so the services with the smallest healthy share come first.
        IEnumerable<CatalogInstance[]> impaired =
            from service in nodes.SelectMany(static node => node.Instances)
                .GroupBy(static instance => instance.Service, StringComparer.OrdinalIgnoreCase)
            let instances = service.ToArray()
            let excluded = instances.Count(static instance => instance.Cause is not null)
            where excluded > 0
            orderby (double)excluded / instances.Length descending, excluded descending, service.Key
            select instances;
        foreach (CatalogInstance[] instances in impaired) ReportService(instances, client.IsLocalDatacenter ? agent?.Node : null);
        foreach (CatalogNode node in nodes.Where(static node => node is { Instances.Length: > 0, Checks: [], IsExternal: false }))
            ReportUnchecked(node);
        foreach (string message in nodes.SelectMany(static node => node.InactiveProxySettings))
            diagnosis.AddAdvisory(Areas.Services, message);
        _external.ReportRemaining();
    }

    /// <summary>Reports the failed agents that have services, unless these are in maintenance mode.</summary>
    private void CheckAgents(CatalogNode[] nodes)
    {
        string[] failed =
            [.. from node in nodes where node.Instances.Any(static instance => instance.Cause is { IsOfAgent: true }) select node.Name];
        if (failed.Length == 0) return;
        int agents = nodes.Count(static node => node.HasAgent);
        bool isOrdinary = failed.Length <= Math.Max(OrdinaryFailures, agents * OrdinaryFailureShare);
        string message = failed.Length == 1
            ? $"the agent on {failed[0]} has failed, so its services are excluded from DNS and health queries. "
                + "Restart the agent, or restore the network to it"
            : $"{failed.Length} of {agents} agents have failed ({NameList.Format(failed)}), so their services are excluded from DNS and "
                + "health queries. Restart the agents, or restore the network to them";
        diagnosis.Add(new Finding(
            Areas.Services, isOrdinary ? Severity.Advisory : Severity.Critical, message,
            remedies.FormatCurl("/v1/health/node/" + QueryText.EscapePath(failed[0]))));
    }

    /// <summary>Reports the number of excluded instances, and the cause for one of them.</summary>
    /// <param name="queriedNode">The node that the connection flags lead to, if it is known.</param>
    private void ReportService(CatalogInstance[] instances, string? queriedNode)
    {
        CatalogInstance[] failing = Array.FindAll(instances, static each => each.Cause is { IsMaintenance: false });
        CatalogInstance[] maintained = Array.FindAll(instances, static each => each.Cause is { IsMaintenance: true });
        int healthy = instances.Length - failing.Length - maintained.Length;
        List<string> counts = [];
        if (failing.Length > 0) counts.Add($"{failing.Length} critical");
        if (maintained.Length > 0) counts.Add($"{maintained.Length} in maintenance");
        string state = healthy == 0 ? "no healthy instance" : $"{healthy} of {instances.Length} instances healthy";
        Finding? stuck = failing.Length > 0 ? _external.Explain(failing[0].Cause!) : null;
        (string cause, string remedy) = stuck is not null ? (stuck.Message, stuck.Remedy)
            : failing.Length > 0 ? ExplainFailure(failing[0]) : ExplainMaintenance(maintained[0], queriedNode);
        diagnosis.Add(new Finding(
            Areas.Services, healthy == 0 && failing.Length > 0 ? Severity.Warning : stuck?.Severity ?? Severity.Advisory,
            $"{instances[0].Service} has {state} ({string.Join(", ", counts)}): {cause}", remedy));
    }

    private (string Cause, string Remedy) ExplainFailure(CatalogInstance instance)
    {
        CatalogCheck check = instance.Cause!;
        string problem = check.IsTtl ? "no passing update for TTL check" : "failing check";
        string cause = check.IsOfAgent ? $"the agent on {instance.Node} has failed"
            : $"{DescribeOwner(check, instance.Node)} is critical; {problem} {GoText.Quote(check.Name)}: {GetFirstLine(check.Output)}";
        return (cause, remedies.FormatCurl("/v1/health/service/" + QueryText.EscapePath(instance.Service)));
    }

    private (string Cause, string Remedy) ExplainMaintenance(CatalogInstance instance, string? queriedNode)
    {
        CatalogCheck check = instance.Cause!;
        string reason = check.Notes.Length > 0 ? $" ({GetFirstLine(check.Notes)})" : "";
        string flags = check.ServiceId.Length == 0 ? "-disable" : ShellText.Command($"-disable -service={check.ServiceId}");
        return (
            $"{DescribeOwner(check, instance.Node)} is in maintenance mode{reason}. When the work is done, disable it on {instance.Node}",
            instance.Node == queriedNode ? remedies.FormatForAgent("maint", flags) : remedies.FormatLocal($"maint {flags}"));
    }

    private void ReportUnchecked(CatalogNode node)
    {
        string services = node.Instances is [var only] ? $"its service {only.Id} is" : $"its {node.Instances.Length} services are";
        diagnosis.AddWarning(
            Areas.Services,
            $"{node.Name} has no agent and no checks, so {services} always reported as healthy. "
            + "If this is intended, register the node with the metadata external-node=true",
            remedies.FormatCurl("/v1/catalog/node/" + QueryText.EscapePath(node.Name)));
    }

    private static string DescribeOwner(CatalogCheck check, string node) =>
        check.ServiceId.Length == 0 ? $"the node {node}" : $"{check.ServiceId} on {node}";

    private static string GetFirstLine(string output)
    {
        string line = output.Trim().Split('\n')[0].Trim();
        return line.Length == 0 ? "(no output)" : line.Length > 120 ? line[..120] + "…" : line;
    }

    /// <summary>Skips imported nodes, whose failures only the peer can fix.</summary>
    private static CatalogNode[] ReadLocalNodes(JsonElement root) =>
        [.. root.Items().Where(static item => item.Text("PeerName").Length == 0).Select(static item => new CatalogNode(item))];
}
