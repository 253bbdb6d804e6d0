namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Reports that <c>dns_config.stale_if_error</c> hides an outage from applications, or has done so.</summary>
internal sealed class StaleDnsDiagnosis(Diagnosis diagnosis)
{
    public void Run(AgentInfo agent, bool reachesServer)
    {
        if (agent.StaleDnsResponses.Length == 0) return;
        string usage = $"stale responses: {agent.StaleDnsResponses}, the latest {agent.StaleDnsElapsed} ago";
        if (reachesServer)
        {
            diagnosis.AddDetail(Areas.Dns, $"DNS on {agent.Node} served its last results during an outage ({usage})");
            return;
        }

        diagnosis.AddWarning(
            Areas.Dns,
            $"DNS on {agent.Node} serves its last results, which miss changes on other nodes ({usage}). "
            + "Reconnect the agent to a server before they are older than dns_config.stale_if_error");
    }
}
