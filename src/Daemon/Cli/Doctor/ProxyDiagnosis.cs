using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Finds the proxies of the queried agent that reject their configuration, according to the agent's metrics.</summary>
internal sealed class ProxyDiagnosis(DoctorClient client, Diagnosis diagnosis)
{
    public async Task RunAsync(AgentInfo agent)
    {
        if (!diagnosis.IsSelected(Areas.Services)) return;
        Reply metrics = await client.GetAsync("/v1/agent/metrics");
        if (!metrics.TryRead(ReadRejectingProxies, out string[]? proxies, out string error))
            diagnosis.MarkUnknown([Areas.Services], $"{agent.Node}: {error}");
        foreach (string proxy in proxies ?? [])
        {
            diagnosis.AddCritical(
                Areas.Services,
                $"the proxy {proxy} on {agent.Node} rejects its configuration, so it may run with an earlier one, or without a "
                + "listener, a certificate or its access log. The agent's log has the reason",
                Remedies.ShowLog);
        }
    }

    private static string[] ReadRejectingProxies(JsonElement root) =>
    [
        .. from gauge in root.Items("Gauges")
           where gauge.Text("Name").EndsWith("xds.server.rejected_resources", StringComparison.Ordinal) && gauge.Field("Value").Real() > 0
           select gauge.Field("Labels").Text("proxy"),
    ];
}
