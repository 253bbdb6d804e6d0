using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks whether ACLs hide the catalog from the agent's DNS interface, which then returns NXDOMAIN without an error.</summary>
internal sealed class DnsDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    private const string Rules = "node_prefix \"\" { policy = \"read\" } and service_prefix \"\" { policy = \"read\" }";

    public async Task RunAsync(AgentInfo agent)
    {
        if (!diagnosis.IsSelected(Areas.Dns)) return;
        if (!agent.ServesDns) diagnosis.MarkSkipped(Areas.Dns, "the DNS interface is disabled");
        else if (!agent.HasAcls) diagnosis.MarkChecked(Areas.Dns);
        else await CheckTokenAsync(agent.Node);
    }

    private async Task CheckTokenAsync(string node)
    {
        Reply reply = await client.GetAsync("/v1/internal/dns/access");
        if (!reply.TryRead(Read, out DnsAccess? access, out string error))
        {
            if (reply.Status == 404) diagnosis.MarkSkipped(Areas.Dns, "not reported by Consul or by earlier Consul.Fast versions");
            else diagnosis.MarkUnknown([Areas.Dns], error, "agent:read");
            return;
        }

        diagnosis.MarkChecked(Areas.Dns);
        string token = $"the {access.Token} token";
        string fix = $"Set acl.tokens.dns to a token with {Rules}";
        string remedy = remedies.FormatForAgent("acl set-agent-token", "dns TOKEN");
        // The DNS port is open by default, so only a dedicated token shows that the cluster relies on DNS.
        Severity severity = access.Token == "dns" ? Severity.Warning : Severity.Advisory;
        if (!access.IsValid)
        {
            diagnosis.Add(new Finding(Areas.Dns, severity, $"DNS lookups on {node} fail, because {token} does not exist. {fix}", remedy));
        }
        else if (FindResources(access, DnsAccess.None) is { Length: > 0 } hidden)
        {
            diagnosis.Add(new Finding(
                Areas.Dns, severity,
                $"ACLs block DNS lookups on {node}: {token} cannot read {hidden}. {fix}, or disable DNS with ports.dns = -1", remedy));
        }
        else if (FindResources(access, DnsAccess.Some) is { Length: > 0 } partial)
        {
            diagnosis.AddAdvisory(Areas.Dns, $"DNS on {node} omits the {partial} that {token} cannot read. {fix}", remedy);
        }
    }

    private static string FindResources(DnsAccess access, string coverage) => (access.Nodes == coverage, access.Services == coverage) switch
    {
        (true, true) => "nodes and services",
        (true, false) => "nodes",
        (false, true) => "services",
        _ => "",
    };

    private static DnsAccess Read(JsonElement root) =>
        new(root.Text("Token"), root.Flag("IsValid"), root.Text("Nodes"), root.Text("Services"));
}
