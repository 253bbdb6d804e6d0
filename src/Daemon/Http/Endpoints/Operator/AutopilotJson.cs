using System.Text.Json;
using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Encodes autopilot health and state in the HTTP API's format: values as readable strings, and one flat object per server.
/// </summary>
internal static class AutopilotJson
{
    private static readonly JsonEncodedText s_meta = GoJsonEncoder.Name("Meta");

    public static void Write(Utf8JsonWriter writer, AutopilotHealth health)
    {
        writer.WriteStartObject();
        writer.WriteBoolean("Healthy"u8, health.Healthy);
        writer.WriteNumber("FailureTolerance"u8, health.FailureTolerance);
        if (health.Servers.Count == 0)
        {
            writer.WriteNull("Servers"u8);
        }
        else
        {
            writer.WriteStartArray("Servers"u8);
            foreach (AutopilotServerHealth server in health.Servers) Write(writer, server);
            writer.WriteEndArray();
        }

        writer.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter writer, AutopilotReport state)
    {
        writer.WriteStartObject();
        writer.WriteBoolean("Healthy"u8, state.Healthy);
        writer.WriteNumber("FailureTolerance"u8, state.FailureTolerance);
        // The optimistic value differs only in Consul Enterprise.
        writer.WriteNumber("OptimisticFailureTolerance"u8, state.FailureTolerance);
        writer.WriteStartObject("Servers"u8);
        foreach ((string id, AutopilotServer server) in state.Servers ?? SortedMap<AutopilotServer>.Empty)
        {
            writer.WritePropertyName(id);
            Write(writer, server);
        }

        writer.WriteEndObject();
        writer.WriteString("Leader"u8, state.Leader);
        writer.WriteStartArray("Voters"u8);
        foreach (string voter in state.Voters) writer.WriteStringValue(voter);
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter writer, AutopilotServerHealth server)
    {
        writer.WriteStartObject();
        writer.WriteString("ID"u8, server.Id);
        writer.WriteString("Name"u8, server.Name);
        writer.WriteString("Address"u8, server.Address);
        writer.WriteString("SerfStatus"u8, SerfStatusText(server.SerfStatus));
        writer.WriteString("Version"u8, server.Version);
        writer.WriteBoolean("Leader"u8, server.Leader);
        writer.WriteString("LastContact"u8, GoDuration.Format(server.LastContactNs));
        writer.WriteNumber("LastTerm"u8, server.LastTerm);
        writer.WriteNumber("LastIndex"u8, server.LastIndex);
        writer.WriteBoolean("Healthy"u8, server.Healthy);
        writer.WriteBoolean("Voter"u8, server.Voter);
        if (server.ReadReplica) writer.WriteBoolean("ReadReplica"u8, true);
        writer.WriteString("StableSince"u8, server.StableSince.RoundToSecond().ToString());
        writer.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter writer, AutopilotServer server)
    {
        writer.WriteStartObject();
        writer.WriteString("ID"u8, server.Server.Id);
        writer.WriteString("Name"u8, server.Server.Name);
        writer.WriteString("Address"u8, server.Server.Address);
        writer.WriteString("NodeStatus"u8, server.Server.NodeStatus);
        writer.WriteString("Version"u8, server.Server.Version);
        writer.WriteString("LastContact"u8, GoDuration.Format(server.Stats.LastContactNs));
        writer.WriteNumber("LastTerm"u8, server.Stats.LastTerm);
        writer.WriteNumber("LastIndex"u8, server.Stats.LastIndex);
        writer.WriteBoolean("Healthy"u8, server.Health.Healthy);
        writer.WriteString("StableSince"u8, server.Health.StableSince.ToString());
        writer.WriteBoolean("ReadReplica"u8, server.Server.NodeType == ServerState.ReadReplicaType);
        writer.WriteString("Status"u8, server.State);
        JsonParts.WriteMap(writer, s_meta, server.Server.Meta, default, JsonParts.WriteText);
        writer.WriteString("NodeType"u8, server.Server.NodeType);
        writer.WriteEndObject();
    }

    private static string SerfStatusText(int status) => (MemberStatus)status switch
    {
        MemberStatus.None => "none",
        MemberStatus.Alive => "alive",
        MemberStatus.Leaving => "leaving",
        MemberStatus.Left => "left",
        MemberStatus.Failed => "failed",
        _ => "",
    };
}
