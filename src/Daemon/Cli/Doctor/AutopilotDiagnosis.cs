using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks servers that lack the server report endpoint, such as Consul's, using the autopilot state instead.</summary>
internal sealed class AutopilotDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    /// <param name="isCounted">Whether the number of servers has already been compared with <c>bootstrap_expect</c>.</param>
    public async Task RunAsync(bool isCounted)
    {
        Reply reply = await client.GetAsync("/v1/operator/autopilot/state");
        if (!reply.TryRead(Read, out State? state, out string error))
        {
            diagnosis.MarkUnknown([Areas.Quorum, Areas.Versions], error, "operator:read");
            return;
        }

        diagnosis.MarkChecked(Areas.Quorum, Areas.Versions);
        string remedy = remedies.FormatForDatacenter("operator autopilot state");
        foreach (Server server in state.Servers)
        {
            if (!server.IsHealthy)
                diagnosis.AddCritical(Areas.Quorum, $"{server.Name} is unhealthy (gossip status: {server.GossipStatus})", remedy);
            else if (server.RaftStatus is "non-voter" or "staging" && !server.IsReadReplica)
                diagnosis.AddWarning(Areas.Quorum, $"{server.Name} has not been promoted to voter yet", remedy);
        }

        string[] versions = [.. state.Servers.Select(static each => each.Version).Distinct()];
        if (versions.Length > 1) diagnosis.AddWarning(Areas.Versions, $"the servers run different versions: {string.Join(", ", versions)}");
        if (isCounted) return;
        string[] present = [.. state.Servers.Where(static each => !each.IsReadReplica).Select(static each => each.Name)];
        await new ServerCountDiagnosis(client, diagnosis, remedies).RunAsync(present, [], state.FailureTolerance);
    }

    private static State Read(JsonElement root) =>
        new((int)root.Field("FailureTolerance").Real(), [.. root.Members("Servers").Select(static each => ReadServer(each.Value))]);

    private static Server ReadServer(JsonElement server) => new(
        server.Text("Name"), server.Flag("Healthy"), server.Text("NodeStatus"), server.Text("Status"), server.Text("Version"),
        server.Flag("ReadReplica"));

    private sealed record State(int FailureTolerance, Server[] Servers);

    private sealed record Server(string Name, bool IsHealthy, string GossipStatus, string RaftStatus, string Version, bool IsReadReplica);
}
