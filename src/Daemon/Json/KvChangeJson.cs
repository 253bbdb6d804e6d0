using System.Text.Json;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Json;

/// <summary>Encodes change streams. Keys are text in JSON, so the generated writers, which use Base64 for bytes, do not apply.</summary>
internal static class KvChangeJson
{
    public static void Write(Utf8JsonWriter writer, KvChangeSet set)
    {
        writer.WriteStartObject();
        writer.WriteNumber("Index"u8, set.Index);
        writer.WriteString("View"u8, set.View);
        writer.WriteBoolean("Resync"u8, set.Resync);
        writer.WriteBoolean("More"u8, set.More);
        writer.WriteStartArray("Entries"u8);
        for (int i = 0; i < set.Entries.Count; i++) RecordJson.Write(writer, set.Entries[i]);
        writer.WriteEndArray();
        writer.WriteStartArray("Commits"u8);
        for (int i = 0; i < set.Commits.Count; i++) Write(writer, set.Commits[i]);
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter writer, KvCommit commit)
    {
        writer.WriteStartObject();
        writer.WriteNumber("Index"u8, commit.Index);
        writer.WriteStartArray("Changes"u8);
        for (int i = 0; i < commit.Changes.Count; i++)
        {
            writer.WriteStartObject();
            writer.WriteString("Key"u8, commit.Changes[i].Key);
            writer.WritePropertyName("Entry"u8);
            if (commit.Changes[i].Entry is { } entry) RecordJson.Write(writer, entry);
            else writer.WriteNullValue();
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
    }
}
