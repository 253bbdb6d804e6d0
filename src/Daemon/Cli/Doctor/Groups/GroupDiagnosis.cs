using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks the agent's datacenter groups, and reports the members that its lookups have omitted in the last minute.</summary>
internal sealed class GroupDiagnosis(Diagnosis diagnosis, Remedies remedies)
{
    /// <param name="datacenters">The federated datacenters.</param>
    public void Run(AgentInfo agent, string[] datacenters)
    {
        foreach (GroupStats group in agent.Groups)
        {
            diagnosis.MarkChecked(Areas.Federation);
            string subject = $"datacenter group {group.Name} on {agent.Node}";
            if (datacenters.Contains(group.Name))
                diagnosis.AddWarning(Areas.Federation, $"{subject} is ignored, because a datacenter has that name. Rename the group");
            else CheckMembers(group, subject, datacenters);
        }
    }

    private void CheckMembers(GroupStats group, string subject, string[] datacenters)
    {
        string[] unknown = [.. group.Members.Except([DatacenterGroupConfig.Wildcard, .. datacenters])];
        if (unknown.Length > 0)
        {
            diagnosis.AddWarning(
                Areas.Federation,
                $"{subject} lists unknown datacenters: {NameList.Format(unknown)}. Correct datacenter_groups, or federate them",
                remedies.FormatForAgent("catalog datacenters"));
        }

        foreach (string member in group.Unavailable.Except(unknown))
        {
            diagnosis.AddWarning(
                Areas.Federation, $"lookups in {subject} omit {member}, which does not respond",
                remedies.FormatForAgent("doctor", ShellText.Command($"-datacenter={member}")));
        }

        if (group.Denied.Length == 0) return;
        diagnosis.AddAdvisory(
            Areas.Federation,
            $"some lookups in {subject} omit {NameList.Format(group.Denied)}, where their token is not valid. "
            + "Use global tokens, also for DNS. If the token is global and exists, check the ACL replication there");
    }
}

/// <summary>What an agent reports about one of its datacenter groups.</summary>
/// <param name="Members">As configured.</param>
/// <param name="Unavailable">The members that lookups omit because they do not respond.</param>
/// <param name="Denied">The members that lookups have omitted because of their token.</param>
internal sealed record GroupStats(string Name, string[] Members, string[] Unavailable, string[] Denied);
