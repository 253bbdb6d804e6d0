using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Finds stale service registrations: the agent has failed, a health check is critical, or no agent manages the node.</summary>
internal static class ServiceExamination
{
    private const string Area = "services";
    private const string NodeCheck = "serfHealth";
    private const string Maintenance = "_service_maintenance:";

    public static async Task RunAsync(ConsulClient client, Diagnosis diagnosis)
    {
        Reply reply = await client.GetAsync("/v1/internal/ui/nodes", new QueryText().Add("stale"));
        if (!reply.TryRead(static root => root.Items().Select(ReadNode).ToArray(), out Node[]? nodes, out string error))
        {
            diagnosis.CannotSee(Area, error, "node:read and service:read");
            return;
        }

        diagnosis.Look(Area);
        foreach (Node node in nodes.Where(static node => node.Services.Length > 0)) LookAt(node, diagnosis);
    }

    private static void LookAt(Node node, Diagnosis diagnosis)
    {
        if (node.Checks.FirstOrDefault(static check => check.Id == NodeCheck) is { Status: "critical" })
        {
            diagnosis.Critical(
                Area,
                $"the agent on {node.Name} has failed, but {Count(node.Services)} still registered. Restart the agent or remove the node",
                node.Name.StartsWith('-')
                    ? ShellText.Command($"consul-fast force-leave -- {node.Name}")
                    : ShellText.Command($"consul-fast force-leave {node.Name}"));
            return;
        }

        foreach (Check check in node.Checks.Where(static check => check.Status == "critical" && check.ServiceId.Length > 0))
        {
            if (check.Id.StartsWith(Maintenance, StringComparison.Ordinal))
            {
                string since = check.Output.Length > 0 ? $": {FirstLine(check.Output)}" : "";
                diagnosis.Warn(
                    Area, $"{check.ServiceId} on {node.Name} is in maintenance mode{since}",
                    ShellText.Command($"consul-fast maint -disable -service={check.ServiceId} -http-addr={node.HttpAddress}"));
                continue;
            }

            bool isSilent = check.Type == "ttl";
            string reason = isSilent ? "no passing update for TTL check" : "failing check";
            diagnosis.Warn(
                Area, $"{check.ServiceId} on {node.Name} is critical; {reason} {GoText.Quote(check.Name)}: {FirstLine(check.Output)}",
                ShellText.Command($"consul-fast services deregister -id={check.ServiceId} -http-addr={node.HttpAddress}"));
        }

        if (node.Checks.Length > 0 || node.IsExternal) return;
        string body = $"{{\"Node\":\"{GoJsonEncoder.Instance.Encode(node.Name)}\"}}";
        diagnosis.Warn(
            Area, $"{node.Name} has no agent and no checks, but {Count(node.Services)} registered through the catalog API "
                + "and will always be reported as healthy",
            ShellText.Command($"curl -X PUT -d {body} http://127.0.0.1:8500/v1/catalog/deregister"));
    }

    private static string Count(string[] services) =>
        services.Length == 1 ? $"{services[0]} is" : $"{services.Length} services are";

    private static string FirstLine(string output)
    {
        string line = output.Trim().Split('\n')[0].Trim();
        return line.Length == 0 ? "(no output)" : line.Length > 120 ? line[..120] + "…" : line;
    }

    private static Check ReadCheck(JsonElement item) => new(
        item.Text("CheckID"), item.Text("Name"), item.Text("Status"), item.Text("Output"), item.Text("ServiceID"),
        item.Text("Type"));

    private static Node ReadNode(JsonElement item) => new(
        item.Text("Node"), item.Text("Address"), item.Field("Meta").Text("external-node") == "true",
        [.. item.Items("Services").Select(static service => service.Text("ID"))], [.. item.Items("Checks").Select(ReadCheck)]);

    private sealed record Check(string Id, string Name, string Status, string Output, string ServiceId, string Type);

    private sealed record Node(string Name, string Address, bool IsExternal, string[] Services, Check[] Checks)
    {
        public string HttpAddress => Address.Contains(':', StringComparison.Ordinal) ? $"[{Address}]:8500" : $"{Address}:8500";
    }
}
