using System.Text.Json;
using Consul.Fast.Daemon.Checks.External;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Finds the checks on nodes without an agent whose status can no longer change, because nothing runs them. A check has at most one
/// problem, which is reported once.
/// </summary>
internal sealed class ExternalCheckDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    /// <summary>The check that consul-esm maintains for the nodes that it pings.</summary>
    private const string PingCheckId = "externalNodeHealth";

    private static readonly Problem s_leftover = new(
        Severity.Warning, "consul-esm has left ", ", and nothing updates it. Start consul-esm, or remove it with /v1/catalog/deregister");

    private static readonly Problem s_noRunner = new(
        Severity.Advisory, "no agent runs ",
        ", so the status never changes. Enable external_checks on an agent, and give the node the metadata that it selects, by default "
        + "external-node=true. If both are set, check that agent's external_checks.token");

    private static readonly Problem s_hidden = new(
        Severity.Advisory, "cannot verify that an agent runs ", $" (requires key:read on {GroupLock.KeyPrefix})");

    private static readonly Problem s_overlap = new(
        Severity.Warning, "several groups run ", ", and overwrite each other's results. Give each its own external_checks.node_meta");

    private static readonly Problem s_noResult = new(
        Severity.Advisory, "there is no result yet for ", ". If this persists, let external_checks.token write the service");

    private readonly OrderedDictionary<CatalogCheck, Problem> _problems = [];
    private readonly HashSet<CatalogCheck> _explained = [];

    /// <summary>Reports the problems of the agents that run checks, and collects those of the checks.</summary>
    /// <param name="agent">Null if the token may not read the agent.</param>
    public async Task FindProblemsAsync(CatalogNode[] nodes, AgentInfo? agent)
    {
        bool isAgentFailing = agent is { ExternalCheckError.Length: > 0 } && client.IsLocalDatacenter;
        if (isAgentFailing)
        {
            diagnosis.AddWarning(
                Areas.Services, $"{agent!.Node} cannot run external checks: {agent.ExternalCheckError}. Check external_checks.token");
        }

        bool hasEsm = nodes.Any(static node => node.RunsEsm);
        CatalogNode[] external = Array.FindAll(nodes, static node => !node.HasAgent);
        if (external.Any(static node => node.Checks.Any(static check => check.NeedsRunner)))
            await CheckDefinitionsAsync(external, isAgentFailing, hasEsm);
        foreach (CatalogCheck ping in external.SelectMany(static node => node.Checks).Where(check => check.Id == PingCheckId && !hasEsm))
            _problems[ping] = s_leftover;
    }

    /// <summary>
    /// Returns the problem that keeps a check critical, or null if the output may be a current result. The caller must report it, because
    /// <see cref="ReportRemaining"/> then omits the check.
    /// </summary>
    public Finding? Explain(CatalogCheck check)
    {
        if (!_problems.TryGetValue(check, out Problem? problem)) return null;
        if (check.Output.Length > 0 && (problem == s_hidden || problem == s_overlap)) return null;
        _explained.Add(check);
        return CreateFinding(problem, [check]);
    }

    public void ReportRemaining()
    {
        foreach (IGrouping<Problem, CatalogCheck> same in _problems.Keys.Except(_explained).GroupBy(check => _problems[check]))
            diagnosis.Add(CreateFinding(same.Key, [.. same]));
    }

    /// <param name="isAgentFailing">Whether a finding already says why the queried agent runs no checks.</param>
    private async Task CheckDefinitionsAsync(CatalogNode[] nodes, bool isAgentFailing, bool hasEsm)
    {
        Reply reply = await client.GetAsync("/v1/kv/" + GroupLock.KeyPrefix, new QueryText().Add("recurse").Add("stale"));
        ExternalCheckHolder[] holders = reply.TryRead(ReadHolders, out ExternalCheckHolder[]? found, out _) ? found : [];
        foreach (ExternalCheckHolder holder in holders.Where(static holder => holder.Problem.Length > 0))
            diagnosis.AddWarning(Areas.Services, $"{holder.Node} cannot update all external checks: {holder.Problem}");
        if (holders.Length == 0 && isAgentFailing) return;

        // Without permission, the list is empty, and only our own servers report that it was filtered.
        bool mayBeHidden = holders.Length == 0 && (reply.IsFilteredByAcls || reply.Status is not (200 or 404));
        foreach (CatalogNode node in nodes)
        {
            ExternalCheckHolder[] runners = Array.FindAll(holders, holder => node.Matches(holder.NodeMeta));
            if (runners.Length == 0 && hasEsm && node.IsExternal) continue;
            foreach (CatalogCheck check in node.Checks.Where(static check => check.NeedsRunner))
            {
                if ((mayBeHidden ? s_hidden : FindProblem(check, runners)) is { } problem) _problems[check] = problem;
            }
        }
    }

    private static Problem? FindProblem(CatalogCheck check, ExternalCheckHolder[] runners) => runners switch
    {
        [] => s_noRunner,
        [_, _, ..] => s_overlap,
        _ when ExternalDefinition.IsRejection(check.Output) => new(
            Severity.Warning, "the status never changes for ", $", because {check.Output[ExternalDefinition.RejectedPrefix.Length..]}"),
        // A runner's own problem has a finding, which explains the missing result.
        [var runner] => check.Output.Length == 0 && runner.Problem.Length == 0 ? s_noResult : null,
    };

    private Finding CreateFinding(Problem problem, CatalogCheck[] checks)
    {
        string names = NameList.Format([.. checks.Select(static check => $"{GoText.Quote(check.Id)} on {check.Node}")]);
        return new Finding(
            Areas.Services, problem.Severity, $"{problem.Start}the {(checks.Length == 1 ? "check" : "checks")} {names}{problem.End}",
            remedies.FormatCurl("/v1/health/node/" + QueryText.EscapePath(checks[0].Node)));
    }

    private static ExternalCheckHolder[] ReadHolders(JsonElement root) =>
        [.. root.Items().Select(ReadHolder).OfType<ExternalCheckHolder>()];

    private static ExternalCheckHolder? ReadHolder(JsonElement key) =>
        key.Text("Session").Length > 0 && JsonInput.TryParse(key.Bytes("Value"), out JsonElement value, out _)
            ? new ExternalCheckHolder(value.Text("Node"), CatalogNode.ReadMeta(value, "NodeMeta"), value.Text("Problem")) : null;

    /// <summary>A finding without its checks, whose names go between the two parts of the message.</summary>
    private sealed record Problem(Severity Severity, string Start, string End);
}
