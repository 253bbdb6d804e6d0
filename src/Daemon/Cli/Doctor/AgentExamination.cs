using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks the queried agent: its settings, the registrations that the catalog rejects, and its TLS certificate.</summary>
internal static class AgentExamination
{
    public static async Task RunAsync(ConsulClient client, Diagnosis diagnosis)
    {
        Reply self = await client.GetAsync("/v1/agent/self");
        if (self.TryRead(static root => Settings.Read(root), out Settings? settings, out string error))
        {
            diagnosis.Look("settings");
            foreach (string key in settings.WithoutEffect)
            {
                string message = $"{key} on {settings.Node} has no effect; remove it from the configuration";
                diagnosis.Warn("settings", message, "consul-fast validate /etc/consul.d");
            }

            foreach (string key in settings.WaitForRestart)
            {
                string message = $"{key} on {settings.Node} was changed and requires a restart to take effect";
                diagnosis.Warn("settings", message, "systemctl restart consul-fast");
            }

            foreach ((string what, string reason) in settings.Refused)
                diagnosis.Critical("services", $"{settings.Node} cannot sync {what} to the catalog: {reason}", RemedyFor(what, reason));
        }
        else
        {
            diagnosis.CannotSee("settings", error, "agent:read");
        }

        Reply metrics = await client.GetAsync("/v1/agent/metrics");
        if (!metrics.TryRead(ReadEnd, out double[]? ends, out error)) diagnosis.CannotSee("certificates of this agent", error);
        string node = settings?.Node ?? "this agent";
        foreach (double seconds in ends ?? [])
        {
            if (settings is not { RenewsCertificate: true })
                ServerExamination.LookAtCertificate(node, DateTimeOffset.UtcNow.AddSeconds(seconds), diagnosis);
            else if (seconds <= 0)
                diagnosis.Critical("certificates", $"the certificate of {node} has expired and was not renewed", "consul-fast monitor");
        }
    }

    private static string RemedyFor(string what, string reason) =>
        !RpcErrors.IsAclDenied(reason) ? ""
        : what is "node" or "everything" ? "consul-fast acl set-agent-token agent TOKEN"
        : "consul-fast services register -token=TOKEN FILE";

    private static double[] ReadEnd(JsonElement root) =>
    [
        .. root.Items("Gauges").Where(static gauge => gauge.Text("Name").EndsWith("agent.tls.cert.expiry", StringComparison.Ordinal))
            .Select(static gauge => gauge.Field("Value").Real()).Take(1),
    ];

    private sealed record Settings(
        string Node, string[] WithoutEffect, string[] WaitForRestart, (string What, string Reason)[] Refused, bool RenewsCertificate)
    {
        public static Settings Read(JsonElement root)
        {
            JsonElement stats = root.Field("Stats").Field("configuration");
            JsonElement config = root.Field("DebugConfig");
            return new Settings(
                root.Field("Config").Text("NodeName"), List(stats, "without_effect"), List(stats, "wait_for_restart"),
                [.. root.Field("Stats").Members("catalog_refuses").Select(static each => (each.Name, each.Value.Text()))],
                config.Flag("AutoEncryptTLS") || config.Field("AutoConfig").Flag("Enabled"));
        }

        private static string[] List(JsonElement stats, string name) => stats.Text(name).Split(", ", StringSplitOptions.RemoveEmptyEntries);
    }
}
