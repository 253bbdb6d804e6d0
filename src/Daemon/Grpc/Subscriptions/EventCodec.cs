using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Grpc.Subscriptions;

/// <summary>Encodes and decodes subscription events as protobuf.</summary>
internal static class EventCodec
{
    private const int Index = 1;
    private const int EndOfSnapshot = 2;
    private const int NewSnapshotToFollow = 3;
    private const int Batch = 4;
    private const int ServiceHealth = 10;

    public static void Write(ProtobufWriter writer, SubscriptionEvent value)
    {
        writer.WriteUInt64(Index, value.Index);
        switch (value.Kind)
        {
            case EventKind.EndOfSnapshot:
                writer.WriteFlag(EndOfSnapshot, true);
                break;
            case EventKind.NewSnapshotToFollow:
                writer.WriteFlag(NewSnapshotToFollow, true);
                break;
            case EventKind.Batch:
                int start = writer.Begin(Batch);
                ProtobufParts.WriteList(writer, 1, value.Events, Write);
                writer.End(start);
                break;
            case EventKind.Register or EventKind.Deregister:
                WriteHealth(writer, value);
                break;
            default:
                throw new InvalidOperationException($"An event of kind {value.Kind} cannot be sent.");
        }
    }

    /// <returns>The event, or null if the message is malformed.</returns>
    public static SubscriptionEvent? Read(ReadOnlySpan<byte> message)
    {
        var reader = new ProtobufReader(message);
        SubscriptionEvent value = Read(ref reader, isInBatch: false);
        return reader.Failed ? null : value;
    }

    private static void WriteHealth(ProtobufWriter writer, SubscriptionEvent value)
    {
        int start = writer.Begin(ServiceHealth);
        writer.WriteFlag(1, value.Kind == EventKind.Deregister);
        ProtobufParts.Write(writer, 2, value.Instance, CheckServiceNodeProtobuf.Write);
        writer.End(start);
    }

    private static SubscriptionEvent Read(ref ProtobufReader reader, bool isInBatch)
    {
        var value = new SubscriptionEvent(0, EventKind.Unknown);
        while (reader.ReadTag() is > 0 and var number)
        {
            switch (number)
            {
                case Index:
                    value = value with { Index = reader.ReadUInt64() };
                    break;
                case EndOfSnapshot:
                    if (reader.ReadFlag()) value = value with { Kind = EventKind.EndOfSnapshot };
                    break;
                case NewSnapshotToFollow:
                    if (reader.ReadFlag()) value = value with { Kind = EventKind.NewSnapshotToFollow };
                    break;
                case Batch when !isInBatch:
                    value = value with { Kind = EventKind.Batch, Events = ReadBatch(ref reader) };
                    break;
                case Batch:
                    // Batches are never nested. Accepting a nested batch would allow unbounded recursion.
                    reader.Fail();
                    break;
                case ServiceHealth:
                    value = ReadHealth(ref reader, value);
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return value;
    }

    private static List<SubscriptionEvent> ReadBatch(ref ProtobufReader reader)
    {
        var events = new List<SubscriptionEvent>();
        int outer = reader.Enter();
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number != 1)
            {
                reader.Skip();
                continue;
            }

            int batch = reader.Enter();
            events.Add(Read(ref reader, isInBatch: true));
            reader.Leave(batch);
        }

        reader.Leave(outer);
        return events;
    }

    /// <summary>Decodes a service health update. An update without an instance is malformed.</summary>
    private static SubscriptionEvent ReadHealth(ref ProtobufReader reader, SubscriptionEvent value)
    {
        bool isRemoved = false;
        CheckServiceNode? instance = null;
        int outer = reader.Enter();
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) isRemoved = reader.ReadFlag();
            else if (number == 2) instance = ProtobufParts.Read(ref reader, CheckServiceNodeProtobuf.Read);
            else reader.Skip();
        }

        reader.Leave(outer);
        if (instance is null) reader.Fail();
        return value with { Kind = isRemoved ? EventKind.Deregister : EventKind.Register, Instance = instance };
    }
}
