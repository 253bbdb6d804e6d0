using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks the queried agent: its settings, the registrations that the catalog rejects, and its TLS certificate.</summary>
internal sealed class AgentDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    public async Task RunAsync(AgentInfo agent)
    {
        diagnosis.MarkChecked(Areas.Settings);
        foreach (string key in agent.IgnoredSettings)
        {
            string message = $"{key} on {agent.Node} has no effect; remove it from the configuration";
            diagnosis.AddWarning(Areas.Settings, message, remedies.FormatLocal("validate /etc/consul.d"));
        }

        foreach (string key in agent.SettingsAwaitingRestart)
        {
            string message = $"{key} on {agent.Node} was changed and requires a restart to take effect";
            diagnosis.AddWarning(Areas.Settings, message, "systemctl restart consul-fast");
        }

        foreach ((string name, string reason) in agent.Rejections)
            diagnosis.AddCritical(Areas.Services, $"{agent.Node} cannot sync {name} to the catalog: {reason}", FindRemedy(name, reason));
        if (diagnosis.IsSelected(Areas.Certificates)) await CheckCertificateAsync(agent);
    }

    private async Task CheckCertificateAsync(AgentInfo agent)
    {
        Reply metrics = await client.GetAsync("/v1/agent/metrics");
        if (!metrics.TryRead(ReadSecondsUntilExpiry, out double[]? lifetimes, out string error))
            diagnosis.MarkUnknown([Areas.Certificates], $"{agent.Node}: {error}");
        foreach (double seconds in lifetimes ?? [])
        {
            if (!agent.RenewsCertificate)
            {
                CertificateExpiry.Check(agent.Node, DateTimeOffset.UtcNow.AddSeconds(seconds), diagnosis, remedies);
            }
            else if (seconds <= 0)
            {
                string message = $"the certificate of {agent.Node} has expired and was not renewed";
                diagnosis.AddCritical(Areas.Certificates, message, remedies.FormatForAgent("monitor"));
            }
        }
    }

    private string FindRemedy(string registration, string reason) =>
        !RpcErrors.IsAclDenied(reason) ? ""
        : registration is "node" or "everything" ? remedies.FormatForAgent("acl set-agent-token", "agent TOKEN")
        : remedies.FormatForAgent("services register", "-token=TOKEN FILE");

    private static double[] ReadSecondsUntilExpiry(JsonElement root) =>
    [
        .. root.Items("Gauges").Where(static gauge => gauge.Text("Name").EndsWith("agent.tls.cert.expiry", StringComparison.Ordinal))
            .Select(static gauge => gauge.Field("Value").Real()).Take(1),
    ];
}
