using System.Buffers.Binary;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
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
    public static byte[] Shown(Authorizer authorizer, byte[] messages)
    {
        if (authorizer.ReadsCatalog) return messages;
        var shown = new List<byte>(messages.Length);
        var writer = new ProtobufWriter();
        ReadOnlySpan<byte> rest = messages;
        while (!rest.IsEmpty)
        {
            int length = GrpcFrame.HeaderBytes + BinaryPrimitives.ReadInt32BigEndian(rest[1..]);
            ReadOnlySpan<byte> frame = rest[..length];
            rest = rest[length..];
            SubscriptionEvent update = EventCodec.Read(frame[GrpcFrame.HeaderBytes..])
                ?? throw new InvalidOperationException("an event that this server wrote cannot be read");
            SubscriptionEvent? left = Shown(authorizer, update);
            if (ReferenceEquals(left, update)) shown.AddRange(frame);
            else if (left is not null) shown.AddRange(GrpcFrame.Encode(writer, left, EventCodec.Write));
        }

        return shown.Count == messages.Length ? messages : [.. shown];
    }

    private static SubscriptionEvent? Shown(Authorizer authorizer, SubscriptionEvent update)
    {
        if (update.Instance is { } instance)
        {
            bool isShown = authorizer.MayRead(AccessResource.Node, instance.Node.Name)
                && authorizer.MayRead(AccessResource.Service, instance.Service.Service);
            return isShown ? update : null;
        }

        if (update.Kind != EventKind.Batch) return update;
        SubscriptionEvent[] left = [.. update.Events.Where(each => Shown(authorizer, each) is not null)];
        if (left.Length == update.Events.Count) return update;
        return left.Length == 0 ? null : SubscriptionEvent.Batch(update.Index, left);
    }
}
