using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Runs the checks of the selected areas once.</summary>
internal static class DoctorChecks
{
    private static readonly string[] s_needAgent = [Areas.Acls, Areas.Certificates, Areas.Dns, Areas.Settings];
    private static readonly string[] s_needServers = [.. ServerDiagnosis.CheckedAreas, Areas.Dns, Areas.GossipKeys, Areas.Services];

    public static async Task RunAsync(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
    {
        Reply leader = await client.GetAsync("/v1/status/leader");
        if (leader.Status == 0)
        {
            diagnosis.MarkUnknown(Areas.All, $"cannot reach the agent: {leader.Error}");
            return;
        }

        Reply self = await client.GetAsync("/v1/agent/self");
        if (!self.TryRead(static root => new AgentInfo(root), out AgentInfo? agent, out string error))
            diagnosis.MarkUnknown(s_needAgent, error, "agent:read");
        if (new MembershipDiagnosis(diagnosis, remedies).Run(leader, agent, client.IsLocalDatacenter))
        {
            await new ServerDiagnosis(client, diagnosis, remedies).RunAsync();
            await new KeyringDiagnosis(client, diagnosis, remedies).RunAsync(agent);
            await new MeshDiagnosis(client, diagnosis, remedies).RunAsync();
            await new ServiceDiagnosis(client, diagnosis, remedies).RunAsync(agent);
            if (agent is not null) await new DnsDiagnosis(client, diagnosis, remedies).RunAsync(agent);
        }
        else
        {
            diagnosis.MarkUnknown(s_needServers, "the agent cannot reach a server");
        }

        if (agent is null) return;
        await new AgentDiagnosis(client, diagnosis, remedies).RunAsync(agent);
        await new ProxyDiagnosis(client, diagnosis).RunAsync(agent);
        new SecurityDiagnosis(diagnosis, remedies).Run(agent);
    }
}
