using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks servers that lack the server report endpoint, such as Consul's, using the autopilot state instead.</summary>
internal static class OtherServers
{
    public static async Task ExamineAsync(ConsulClient client, Diagnosis diagnosis)
    {
        diagnosis.CannotSee("certificates, clocks, disks", "not reported by servers running Consul or an earlier Consul.Fast version");
        Reply reply = await client.GetAsync("/v1/operator/autopilot/state");
        if (!reply.TryRead(ReadAll, out Server[]? servers, out string error))
        {
            diagnosis.CannotSee("quorum, versions", error, "operator:read");
            return;
        }

        diagnosis.Look("quorum");
        diagnosis.Look("versions");
        foreach (Server server in servers.Where(static each => !each.IsHealthy))
        {
            string message = $"{server.Name} is unhealthy (gossip status: {server.Status})";
            diagnosis.Critical("quorum", message, "consul-fast operator autopilot state");
        }

        string[] versions = [.. servers.Select(static each => each.Version).Distinct()];
        if (versions.Length > 1) diagnosis.Warn("versions", $"the servers run different versions: {string.Join(", ", versions)}");
    }

    private static Server[] ReadAll(JsonElement root) => [.. root.Members("Servers").Select(static each => Read(each.Value))];

    private static Server Read(JsonElement server) =>
        new(server.Text("Name"), server.Flag("Healthy"), server.Text("NodeStatus"), server.Text("Version"));

    private sealed record Server(string Name, bool IsHealthy, string Status, string Version);
}
