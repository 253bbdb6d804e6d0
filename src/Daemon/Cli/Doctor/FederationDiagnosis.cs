using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Checks that each federated datacenter is reachable and has a leader. The requests need no token, because a secondary datacenter may be
/// unable to resolve tokens while the primary datacenter is down.
/// </summary>
internal sealed class FederationDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    /// <param name="agent">Null if the token may not read the agent.</param>
    public async Task RunAsync(AgentInfo? agent)
    {
        if (!diagnosis.IsSelected(Areas.Federation) || !client.IsLocalDatacenter) return;
        Reply reply = await client.GetAsync("/v1/catalog/datacenters");
        if (!reply.TryRead(ReadNames, out string[]? datacenters, out string error))
        {
            diagnosis.MarkUnknown([Areas.Federation], error);
            return;
        }

        if (agent is not null) new GroupDiagnosis(diagnosis, remedies).Run(agent, datacenters);
        string primary = agent?.PrimaryDatacenter ?? "";
        if (primary.Length > 0 && !datacenters.Contains(primary))
        {
            await ReportUnreachableAsync(primary, RpcErrors.NoPathToDatacenter, isPrimary: true);
        }
        else if (datacenters.Length == 1 && agent is { IsServer: true, JoinsWan: true })
        {
            // Gossip forgets a dead datacenter after three days, or when this server restarts.
            diagnosis.AddAdvisory(
                Areas.Federation, $"{agent.Node} sets retry_join_wan, but knows no other datacenter", Remedies.ShowLog);
        }

        // The list is sorted by distance, so an agent's own datacenter is the first.
        string own = agent?.Datacenter ?? datacenters.FirstOrDefault() ?? "";
        string[] others = [.. datacenters.Where(name => name != own)];
        Reply[] leaders = await Task.WhenAll(others.Select(name => client.GetAsync("/v1/status/leader", new QueryText().Add("dc", name))));
        foreach ((string name, Reply leader) in others.Zip(leaders)) await CheckAsync(name, leader, isPrimary: name == primary);
    }

    /// <summary>Reports a datacenter for which <c>/v1/status/leader</c> has failed.</summary>
    /// <param name="isPrimary">Whether this datacenter replicates from it, so that it causes other findings.</param>
    public Task ReportUnreachableAsync(string datacenter, Reply leader, bool isPrimary) =>
        ReportUnreachableAsync(datacenter, leader.Status == 0 ? leader.Error! : Encoding.UTF8.GetString(leader.Body).Trim(), isPrimary);

    private async Task ReportUnreachableAsync(string datacenter, string error, bool isPrimary)
    {
        GossipMember[] servers = [.. (await client.ListWanAsync()).Members.Where(each => each.Datacenter == datacenter && !each.HasLeft)];
        string advice = TlsErrors.ExplainBetweenAgents(error) ?? Advise(servers);
        Report(datacenter, isPrimary, $"is unreachable ({error}). {advice}", remedies.FormatForAgent("members", "-wan"));
    }

    private async Task CheckAsync(string datacenter, Reply leader, bool isPrimary)
    {
        diagnosis.MarkChecked(Areas.Federation);
        if (leader.TryRead(static root => root.Text(), out string? address, out string error))
        {
            string remedy = remedies.FormatForAgent("doctor", ShellText.Command($"-datacenter={datacenter}"));
            if (address.Length == 0) Report(datacenter, isPrimary, "has no leader", remedy);
        }
        else if (leader.Status is 0 or 500)
        {
            await ReportUnreachableAsync(datacenter, leader, isPrimary);
        }
        else
        {
            diagnosis.MarkUnknown([Areas.Federation], $"{datacenter}: {error}");
        }
    }

    private void Report(string datacenter, bool isPrimary, string problem, string remedy) => diagnosis.Add(new Finding(
        Areas.Federation, isPrimary ? Severity.Cause : Severity.Critical,
        $"{(isPrimary ? "the primary datacenter" : "datacenter")} {datacenter} {problem}", remedy));

    /// <param name="servers">The datacenter's servers in the WAN pool; empty if they are unknown.</param>
    private static string Advise(GossipMember[] servers) =>
        servers.Length == 0 ? "Check that its servers run, and that retry_join_wan reaches their WAN gossip port (8302 by default)"
        : servers.Any(static each => each.IsAlive) ? "Check that its servers run, and that their RPC port (8300 by default) is reachable"
        : $"All its servers have failed: {NameList.Format([.. servers.Select(static each => each.Name)])}. "
            + "Start them or restore the network. If the datacenter is retired, remove each with force-leave -wan -prune";

    private static string[] ReadNames(JsonElement root) => [.. root.Items().Select(static each => each.Text())];
}
