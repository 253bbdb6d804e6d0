using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Daemon.Grpc.Subscriptions;

/// <summary>The request that starts a subscription.</summary>
/// <param name="Key">The service name. Newer agents send it inside a subject; the decoder accepts either field.</param>
/// <param name="Index">The index of the last update that the subscriber received, or 0 for none.</param>
/// <param name="Datacenter">The target datacenter, or empty for the receiving server's datacenter.</param>
internal sealed record SubscribeRequest(
    SubscriptionTopic Topic, string Key, string Token = "", ulong Index = 0, string Datacenter = "", string Namespace = "")
{
    /// <summary>Whether the subscription covers all services of the topic. Only newer agents request this.</summary>
    public bool IsWildcard { get; init; }

    /// <summary>The cluster peer that the service is imported from; empty for a local service.</summary>
    public string PeerName { get; init; } = "";

    public static void Write(ProtobufWriter writer, SubscribeRequest request)
    {
        writer.WriteInt32(1, (int)request.Topic);
        writer.WriteText(2, request.Key);
        writer.WriteText(3, request.Token);
        writer.WriteUInt64(4, request.Index);
        writer.WriteText(5, request.Datacenter);
        writer.WriteText(6, request.Namespace);
        if (request.PeerName.Length == 0) return;
        writer.WriteText(8, request.PeerName);
        int subject = writer.Begin(10);
        writer.WriteText(1, request.Key);
        writer.WriteText(4, request.PeerName);
        writer.End(subject);
    }

    /// <returns>The request, or null if the message is malformed.</returns>
    public static SubscribeRequest? Read(ReadOnlySpan<byte> message)
    {
        var reader = new ProtobufReader(message);
        var request = new SubscribeRequest(SubscriptionTopic.Unknown, "");
        (string Key, string PeerName) subject = ("", "");
        while (reader.ReadTag() is > 0 and var number)
        {
            switch (number)
            {
                case 1:
                    request = request with { Topic = (SubscriptionTopic)reader.ReadInt32() };
                    break;
                case 2:
                    request = request with { Key = reader.ReadText() };
                    break;
                case 3:
                    request = request with { Token = reader.ReadText() };
                    break;
                case 4:
                    request = request with { Index = reader.ReadUInt64() };
                    break;
                case 5:
                    request = request with { Datacenter = reader.ReadText() };
                    break;
                case 6:
                    request = request with { Namespace = reader.ReadText() };
                    break;
                case 8:
                    request = request with { PeerName = reader.ReadText() };
                    break;
                case 9:
                    request = request with { IsWildcard = reader.ReadFlag() };
                    break;
                case 10:
                    subject = ReadSubject(ref reader);
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        if (reader.Failed) return null;
        return request with
        {
            Key = subject.Key.Length > 0 ? subject.Key : request.Key,
            PeerName = subject.PeerName.Length > 0 ? subject.PeerName : request.PeerName,
        };
    }

    private static (string Key, string PeerName) ReadSubject(ref ProtobufReader reader)
    {
        string key = "", peerName = "";
        int outer = reader.Enter();
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) key = reader.ReadText();
            else if (number == 4) peerName = reader.ReadText();
            else reader.Skip();
        }

        reader.Leave(outer);
        return (key, peerName);
    }
}
