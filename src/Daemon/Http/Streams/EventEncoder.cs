using System.Buffers;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>Encodes Server-Sent Events. The data of each event is one line with a JSON object.</summary>
internal static class EventEncoder
{
    public const string ContentType = "text/event-stream";

    public static ReadOnlySpan<byte> KeepAlive => ": keep-alive\n\n"u8;

    /// <summary>The event that follows <see cref="Stale"/> once the stream's server is current again.</summary>
    public static ReadOnlySpan<byte> Current => "event: current\ndata: {}\n\n"u8;

    /// <summary>Encodes a keep-alive comment that also updates the client's last event ID.</summary>
    public static byte[] KeepAliveAt(StreamPosition position) => Encoding.ASCII.GetBytes($": keep-alive\nid: {position}\n\n");

    public static EventBatch Resync<T>(StreamPosition position, T state, Action<Utf8JsonWriter, T> write) =>
        new(position, [new EncodedEvent(position.Index, Encode($"event: resync\nid: {position}\n", state, write))], IsResync: true);

    public static EncodedEvent Change<T>(StreamPosition position, T change, Action<Utf8JsonWriter, T> write) =>
        new(position.Index, Encode($"event: change\nid: {position}\n", change, write));

    /// <summary>Encodes the event that reports a server without contact to the leader. The time is in milliseconds.</summary>
    public static byte[] Stale(LeaderContact contact) => Encode("event: stale\n", contact, static (writer, value) =>
    {
        writer.WriteStartObject();
        writer.WriteNumber("LastContact"u8, (long)value.LastContact.TotalMilliseconds);
        writer.WriteBoolean("KnownLeader"u8, value.KnownLeader);
        writer.WriteEndObject();
    });

    /// <summary>Encodes a stream's last event. After an ACL error, the ID 0 makes a client that reconnects start with a resync.</summary>
    public static byte[] Error(string error) =>
        Encode(RpcErrors.IsAclDenied(error) ? "event: error\nid: 0\n" : "event: error\n", error, static (writer, text) =>
        {
            writer.WriteStartObject();
            writer.WriteString("Error"u8, text);
            writer.WriteEndObject();
        });

    private static byte[] Encode<T>(string head, T value, Action<Utf8JsonWriter, T> write)
    {
        var buffer = new PooledBuffer();
        try
        {
            Encoding.ASCII.GetBytes(head, buffer);
            buffer.Write("data: "u8);
            JsonBody.Write(buffer, pretty: false, value, write);
            buffer.Write("\n\n"u8);
            return buffer.WrittenSpan.ToArray();
        }
        finally
        {
            buffer.Clear();
        }
    }
}
