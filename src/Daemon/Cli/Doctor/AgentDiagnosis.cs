using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks the queried agent: its settings and disk, the registrations that the catalog rejects, and its TLS certificate.</summary>
internal sealed class AgentDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies, CertificateDiagnosis certificates)
{
    /// <summary>HashiCorp's Helm chart always sets this key, which only turns off a feature that Consul.Fast does not have.</summary>
    private const string ChartSetting = "autopilot.disable_upgrade_migration";

    /// <summary>Settings that only form or join a cluster. A change must not prompt the restart of a running member.</summary>
    private static readonly string[] s_startupSettings = ["autopilot", "bootstrap", "bootstrap_expect", "retry_join", "start_join"];

    public async Task RunAsync(AgentInfo agent)
    {
        diagnosis.MarkChecked(Areas.Settings);
        if (agent.ReloadError.Length > 0)
        {
            diagnosis.AddWarning(
                Areas.Settings,
                $"{agent.Node} rejected its last reload, and may not start again: {agent.ReloadError}. Correct that, and reload",
                remedies.FormatForAgent("reload"));
        }

        foreach (string key in agent.IgnoredSettings.Where(static key => key != ChartSetting))
        {
            string message = $"{key} on {agent.Node} has no effect; remove it from the configuration";
            string remedy = remedies.FormatLocal("validate /etc/consul.d");
            if (DescribesBuild(key)) diagnosis.AddAdvisory(Areas.Settings, message, remedy);
            else diagnosis.AddWarning(Areas.Settings, message, remedy);
        }

        foreach (string source in agent.IgnoredSources) ReportIgnored(source, agent.Node);
        foreach (string key in agent.SettingsAwaitingRestart.Where(key => !IsSuperseded(key, agent))) ReportChange(key, agent.Node);
        foreach ((string name, string reason) in agent.Rejections)
            ReportRejection(agent, name, reason);
        CheckDisk(agent);
        if (diagnosis.IsSelected(Areas.Certificates) && !certificates.HasChecked(agent.Member.Id)) await CheckCertificateAsync(agent);
    }

    /// <summary>Deployments set these keys by accident, with variables of their own such as <c>CONSUL_FAST_VERSION</c>.</summary>
    private static bool DescribesBuild(string key) =>
        key is "build_date" or "revision" or "version" or "version_metadata" or "version_prerelease";

    /// <summary>Notes, backups and a deployment's own variables must not fail the scripts that wait for <c>doctor</c>.</summary>
    private static bool MayBeIntended(string source) =>
        source.StartsWith("file ", StringComparison.Ordinal) || EnvironmentSource.IsUnrelated(source.Split(' ')[^1]);

    /// <summary>Returns whether the agent's Raft data or keyring takes precedence over a setting, even after a restart.</summary>
    private static bool IsSuperseded(string key, AgentInfo agent) =>
        key is "restore" or "restore_resumes_peerings" or "initial_state_level"
        || key.StartsWith("acl.initial_tokens.", StringComparison.Ordinal)
        || (key == "encrypt" && agent is { HasGossipKey: true, JoinError: "" });

    private void ReportIgnored(string source, string node)
    {
        // Other programs take their own token from these variables. Renaming one would grant that token to every anonymous request.
        if (source.Split(' ') is ["environment", "variable", "CONSUL_ACL_TOKEN" or "CONSUL_ACL_TOKEN_FILE"])
        {
            diagnosis.AddAdvisory(
                Areas.Settings,
                $"{node} ignores the {source}, which is harmless if it is meant for another program. "
                + "The agent's own tokens are set in acl.tokens");
            return;
        }

        string message = $"{node} ignores the {source}; rename or remove it, and validate with the agent's flags and variables";
        string remedy = remedies.FormatLocal("agent -validate -strict");
        if (MayBeIntended(source)) diagnosis.AddAdvisory(Areas.Settings, message, remedy);
        else diagnosis.AddWarning(Areas.Settings, message, remedy);
    }

    private void CheckDisk(AgentInfo agent)
    {
        if (agent.IsDevMode)
            diagnosis.AddAdvisory(Areas.Disks, $"{agent.Node} runs in dev mode and stores nothing, so all data is lost when it stops");
        if (agent.DiskError.Length > 0)
            diagnosis.AddCause(Areas.Disks, $"{agent.Node} cannot write its data directory: {agent.DiskError}", "df -h");
        if (agent.PendingChangesError.Length == 0) return;
        diagnosis.AddWarning(
            Areas.Disks,
            $"{agent.Node} has not stored deregistrations or maintenance mode, so a restart would undo them: {agent.PendingChangesError}");
    }

    private void ReportChange(string key, string node)
    {
        if (s_startupSettings.Contains(key.Split('.')[0]))
        {
            diagnosis.AddDetail(Areas.Settings, $"{key} on {node} was changed, and is read at the agent's next start");
            return;
        }

        string message = $"{key} on {node} was changed and requires a restart to take effect";
        diagnosis.AddWarning(Areas.Settings, message, "systemctl restart consul-fast");
    }

    /// <summary>Checks an agent that does not advertise its certificate in gossip, such as a Consul agent.</summary>
    private async Task CheckCertificateAsync(AgentInfo agent)
    {
        Reply metrics = await client.GetAsync("/v1/agent/metrics");
        if (!metrics.TryRead(ReadSecondsUntilExpiry, out double[]? lifetimes, out string error))
            diagnosis.MarkUnknown([Areas.Certificates], $"{agent.Node}: {error}");
        foreach (double seconds in lifetimes ?? [])
        {
            if (!agent.RenewsCertificate)
            {
                certificates.CheckUnadvertised(agent.Member.Id, agent.Node, client.Now.ToUnixTimeSeconds() + (long)seconds);
            }
            else if (seconds <= 0)
            {
                string message = $"the certificate of {agent.Node} has expired and was not renewed";
                diagnosis.AddCause(Areas.Certificates, message, remedies.FormatForAgent("monitor"));
            }
        }
    }

    private void ReportRejection(AgentInfo agent, string registration, string reason)
    {
        string message = $"{agent.Node} cannot sync {registration} to the catalog: {reason}";
        // With a token that is set by hand, the agent would no longer enroll again.
        if (agent.UsesAutoConfig && registration == "everything" && RpcErrors.IsTokenNotFound(reason))
            diagnosis.AddCritical(Areas.Services, $"{message}. It needs a valid intro token", remedies.FormatForAgent("monitor"));
        else diagnosis.AddCritical(Areas.Services, message, FindRemedy(registration, reason));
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
