using System.Buffers.Binary;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>
/// Filters out the events that a subscriber may not read. Events are encoded once for all subscribers, and are decoded only for subscribers
/// that cannot read the whole catalog.
/// </summary>
internal static class EventAuthorization
{
    /// <param name="messages">One or more gRPC frames.</param>
    /// <returns>The remaining frames, or the same array if nothing was filtered.</returns>
    public static byte[] Shown(Authorizer rights, byte[] messages)
    {
        if (rights.ReadsCatalog) return messages;
        var shown = new List<byte>(messages.Length);
        var writer = new ProtobufWriter();
        ReadOnlySpan<byte> rest = messages;
        while (!rest.IsEmpty)
        {
            int length = GrpcFrame.HeaderBytes + BinaryPrimitives.ReadInt32BigEndian(rest[1..]);
            ReadOnlySpan<byte> frame = rest[..length];
            rest = rest[length..];
            SubscriptionEvent told = EventCodec.Read(frame[GrpcFrame.HeaderBytes..])
                ?? throw new InvalidOperationException("an event that this server wrote cannot be read");
            SubscriptionEvent? left = Shown(rights, told);
            if (ReferenceEquals(left, told)) shown.AddRange(frame);
            else if (left is not null) shown.AddRange(GrpcFrame.Encode(writer, left, EventCodec.Write));
        }

        return shown.Count == messages.Length ? messages : [.. shown];
    }

    private static SubscriptionEvent? Shown(Authorizer rights, SubscriptionEvent told)
    {
        if (told.Instance is { } instance)
        {
            bool isShown = rights.MayRead(AccessResource.Node, instance.Node.Name)
                && rights.MayRead(AccessResource.Service, instance.Service.Service);
            return isShown ? told : null;
        }

        if (told.Kind != EventKind.Batch) return told;
        SubscriptionEvent[] left = [.. told.Events.Where(each => Shown(rights, each) is not null)];
        if (left.Length == told.Events.Count) return told;
        return left.Length == 0 ? null : SubscriptionEvent.Batch(told.Index, left);
    }
}
