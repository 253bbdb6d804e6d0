using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Execution;

/// <summary>The agent through which a remote execution is submitted.</summary>
internal sealed record ExecutionSender(string Node, string Datacenter)
{
    private static readonly TimeSpan Renewal = TimeSpan.FromSeconds(5);

    /// <summary>Reads the agent's node name and datacenter.</summary>
    public static ExecutionSender Read(JsonElement self) =>
        new(self.Field("Config").Text("NodeName"), self.Field("Config").Text("Datacenter"));

    /// <summary>
    /// Creates the session that holds the execution's keys. In a remote datacenter, the session must be bound to a node of that datacenter.
    /// </summary>
    /// <param name="datacenter">The target datacenter, or empty for the agent's datacenter.</param>
    /// <param name="failed">Called with the error when a session renewal fails.</param>
    public async Task<HeldSession> CreateSessionAsync(ConsulClient client, string datacenter, Progress progress, Action<string> failed)
    {
        const string doing = "Failed to create session: ";
        if (datacenter.Length == 0 || datacenter == Datacenter)
            return await HeldSession.CreateAsync(client, json => Define(json, "Remote Exec"), Renewal, failed, doing);

        progress.Report("Remote exec in foreign datacenter, using Session TTL");
        const string finding = "Failed to find Consul server in remote datacenter";
        Reply reply = await client.GetAsync("/v1/health/service/consul", new QueryText().Add("passing", "1"));
        if (!reply.TryRead(
            static root => root.Items().Select(static entry => entry.Field("Node").Text("Node")).ToArray(),
            out string[]? servers, out string error))
        {
            throw new CallFailedException($"{doing}{finding}: {error}");
        }

        if (servers.Length == 0) throw new CallFailedException(doing + finding);
        progress.Report($"Binding session to remote node {servers[0]}@{datacenter}");
        return await HeldSession.CreateAsync(client, json => DefineRemote(json, servers[0]), Renewal, failed, doing);
    }

    private static void Define(Utf8JsonWriter session, string name)
    {
        session.WriteString("Name", name);
        session.WriteString("Behavior", "delete");
    }

    private void DefineRemote(Utf8JsonWriter session, string server)
    {
        Define(session, $"Remote Exec via {Node}@{Datacenter}");
        session.WriteString(nameof(Node), server);
        session.WriteStartArray("NodeChecks");
        session.WriteEndArray();
    }
}
