using System.Buffers;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Import.Core;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tests.State;

namespace Consul.Fast.Storage.Tests.Import;

/// <summary>Encodes commands, also from JSON with fields that no record declares, and applies them.</summary>
internal static class ConsulCommands
{
    public static StateTables Replay(string version, params byte[][] commands)
    {
        var replay = new LogReplay(snapshot: null, Version.Parse(version));
        for (int i = 0; i < commands.Length; i++) replay.Apply(new LogEntry((ulong)i + 1, Term: 1, EntryType.Command, commands[i]));
        return replay.Capture().Tables;
    }

    /// <summary>Returns the state after a replay, or after the commands in this product's own log if the version is null.</summary>
    public static StateTables Apply(string? version, params byte[][] commands)
    {
        if (version is not null) return Replay(version, commands);
        using var server = new StateFixture();
        foreach (byte[] command in commands) server.ApplyRaw(command);
        return server.State.Tables;
    }

    public static byte[] Encode(int type, string json)
    {
        var output = new ArrayBufferWriter<byte>();
        Write(new MsgPackWriter(output), JsonElement.Parse(json));
        return [(byte)type, .. output.WrittenSpan];
    }

    public static byte[] EncodeEntry(string kind, string request) =>
        CommandBytes.Encode(22, writer => writer.WriteBytes([.. Encode(0, $"\"{kind}\"")[1..], .. Encode(0, request)[1..]]));

    public static byte[] Encode<T>(T request)
        where T : class, ICommandRequest
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(request, output);
        return output.WrittenSpan.ToArray();
    }

    private static void Write(MsgPackWriter writer, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteMapHeader(value.GetPropertyCount());
                foreach (JsonProperty property in value.EnumerateObject())
                {
                    writer.WriteString(property.Name);
                    Write(writer, property.Value);
                }

                break;
            case JsonValueKind.Array:
                writer.WriteArrayHeader(value.GetArrayLength());
                foreach (JsonElement item in value.EnumerateArray()) Write(writer, item);
                break;
            case JsonValueKind.String:
                writer.WriteString(value.GetString()!);
                break;
            case JsonValueKind.Number:
                writer.WriteInt64(value.GetInt64());
                break;
            default:
                writer.WriteBool(value.GetBoolean());
                break;
        }
    }
}
