using System.Text.Json;
using Consul.Fast.Daemon.Checks.External;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Finds the checks on nodes without an agent whose status can no longer change, because nothing runs them.</summary>
internal sealed class ExternalCheckDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    /// <summary>The check that consul-esm maintains for the nodes that it pings.</summary>
    private const string PingCheckId = "externalNodeHealth";

    /// <param name="catalog">The response of <c>/v1/internal/ui/nodes</c>.</param>
    /// <param name="agent">Null if the token may not read the agent.</param>
    public async Task RunAsync(Reply catalog, AgentInfo? agent)
    {
        if (agent is { ExternalCheckError.Length: > 0 } && client.IsLocalDatacenter)
        {
            diagnosis.AddWarning(
                Areas.Services, $"{agent.Node} cannot run external checks: {agent.ExternalCheckError}. Check external_checks.token");
        }

        if (!catalog.TryRead(ReadNodes, out CheckedNode[]? nodes, out string error))
        {
            diagnosis.MarkUnknown([Areas.Services], error);
            return;
        }

        bool hasEsm = nodes.Any(static node => node.RunsEsm);
        CheckedNode[] external = [.. nodes.Where(static node => !node.HasAgent)];
        if (!hasEsm) ReportPings([.. external.Where(static node => node.HasPingCheck)]);
        CheckedNode[] waiting =
            [.. external.Where(node => node.Definitions.Length > 0 && !(hasEsm && node.Matches(ExternalCheckConfig.DefaultNodeMeta)))];
        if (waiting.Length > 0) await CheckDefinitionsAsync(waiting);
    }

    private async Task CheckDefinitionsAsync(CheckedNode[] nodes)
    {
        Reply reply = await client.GetAsync("/v1/kv/" + GroupLock.KeyPrefix, new QueryText().Add("recurse").Add("stale"));
        ExternalCheckHolder[] holders = reply.TryRead(ReadHolders, out ExternalCheckHolder[]? found, out _) ? found : [];
        foreach (ExternalCheckHolder holder in holders.Where(static holder => holder.Problem.Length > 0))
            diagnosis.AddWarning(Areas.Services, $"{holder.Node} cannot update all external checks: {holder.Problem}");

        ILookup<int, CheckedNode> byGroups = nodes.ToLookup(node => Math.Min(2, holders.Count(holder => node.Matches(holder.NodeMeta))));
        // Without permission, the list is empty, and only our own servers report that it was filtered.
        bool mayBeHidden = holders.Length == 0 && (reply.IsFilteredByAcls || reply.Status is not (200 or 404));
        Report(
            Severity.Advisory, [.. byGroups[0].SelectMany(static node => node.Definitions)],
            names => mayBeHidden
                ? $"cannot verify that an agent runs {names} (requires key:read on {GroupLock.KeyPrefix})"
                : $"no agent runs {names}, so the status never changes. Enable external_checks on an agent, and give the node the "
                    + "metadata that it selects, by default external-node=true. If both are set, check that agent's external_checks.token");
        Report(
            Severity.Warning, [.. byGroups[2].SelectMany(static node => node.Definitions)],
            static names => $"several groups run {names}, and overwrite each other's results. Give each its own external_checks.node_meta");
        HealthCheck[] selected = [.. byGroups[1].SelectMany(static node => node.Definitions)];
        Report(
            Severity.Advisory, [.. selected.Where(static check => check.Output.Length == 0)],
            static names => $"there is no result yet for {names}. If this persists, let external_checks.token write the service");
        foreach (IGrouping<string, HealthCheck> rejected in selected.Where(static check => ExternalDefinition.IsRejection(check.Output))
            .GroupBy(static check => check.Output[ExternalDefinition.RejectedPrefix.Length..]))
        {
            Report(Severity.Warning, [.. rejected], names => $"the status never changes for {names}, because {rejected.Key}");
        }
    }

    private void ReportPings(CheckedNode[] nodes)
    {
        if (nodes.Length == 0) return;
        diagnosis.AddWarning(
            Areas.Services,
            $"consul-esm has left the check {PingCheckId} on {NameList.Format([.. nodes.Select(static node => node.Name)])}, and nothing "
            + "updates it. Start consul-esm, or remove the check with /v1/catalog/deregister",
            FormatRemedy(nodes[0].Name));
    }

    private void Report(Severity severity, HealthCheck[] checks, Func<string, string> describe)
    {
        if (checks.Length == 0) return;
        string names = NameList.Format([.. checks.Select(static check => $"{GoText.Quote(check.CheckId)} on {check.Node}")]);
        string message = describe($"the {(checks.Length == 1 ? "check" : "checks")} {names}");
        diagnosis.Add(new Finding(Areas.Services, severity, message, FormatRemedy(checks[0].Node)));
    }

    private string FormatRemedy(string node) => remedies.FormatCurl("/v1/health/node/" + QueryText.EscapePath(node));

    private static ExternalCheckHolder[] ReadHolders(JsonElement root) =>
        [.. root.Items().Select(ReadHolder).OfType<ExternalCheckHolder>()];

    private static ExternalCheckHolder? ReadHolder(JsonElement key) =>
        key.Text("Session").Length > 0 && JsonInput.TryParse(key.Bytes("Value"), out JsonElement value, out _)
            ? new ExternalCheckHolder(value.Text("Node"), ReadPairs(value, "NodeMeta"), value.Text("Problem")) : null;

    private static SortedMap<string> ReadPairs(JsonElement item, string name) =>
        SortedMap<string>.Create(item.Members(name).Select(static pair => KeyValuePair.Create(pair.Name, pair.Value.Text())));

    private static CheckedNode[] ReadNodes(JsonElement root) =>
        [.. root.Items().Where(static item => item.Text("PeerName").Length == 0).Select(ReadNode)];

    private static CheckedNode ReadNode(JsonElement item)
    {
        JsonElement[] checks = [.. item.Items("Checks")];
        bool hasAgent = HasCheck(ExternalDefinition.AgentCheckId);
        HealthCheck[] definitions = hasAgent ? [] :
        [
            .. checks.Select(static check => RecordInput.HealthCheck(new JsonFields(check, "HealthCheck")))
                .Where(static check => ExternalDefinition.NeedsRunner(check.Definition)),
        ];
        bool runsEsm = item.Items("Services").Any(each => each.Text("Service") == ExternalDefinition.EsmService && IsPassing(each));
        return new CheckedNode(item.Text("Node"), ReadPairs(item, "Meta"), hasAgent, HasCheck(PingCheckId), runsEsm, definitions);

        bool HasCheck(string id) => checks.Any(check => check.Text("CheckID") == id);

        bool IsPassing(JsonElement service) => checks
            .Where(check => check.Text("ServiceID") is var owner && (owner.Length == 0 || owner == service.Text("ID")))
            .All(static check => check.Text("Status") == CheckStatus.Passing);
    }

    /// <param name="Definitions">The checks that need something other than the node's own agent to run them.</param>
    private sealed record CheckedNode(
        string Name, SortedMap<string> Meta, bool HasAgent, bool HasPingCheck, bool RunsEsm, HealthCheck[] Definitions)
    {
        public bool Matches(SortedMap<string> pairs) =>
            pairs.All(pair => Meta.TryGetValue(pair.Key, out string value) && value == pair.Value);
    }
}
