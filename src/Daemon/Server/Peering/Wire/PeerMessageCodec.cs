using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering.Wire;

/// <summary>Encodes and decodes the messages of Consul's <c>PeerStreamService</c> as protobuf.</summary>
internal static class PeerMessageCodec
{
    public const string ExchangeSecretPath = Service + "ExchangeSecret";
    public const string StreamPath = Service + "StreamResources";

    /// <summary>Our addition to a follower's rejection: the <c>host:port</c> at which the leader accepts streams.</summary>
    public const string LeaderTrailer = "consul-fast-leader";

    private const string Service = "/hashicorp.consul.internal.peerstream.PeerStreamService/";

    private const int OpenField = 1, RequestField = 2, ResponseField = 3, TerminatedField = 4, HeartbeatField = 5;

    public static void Write(ProtobufWriter writer, PeerMessage message)
    {
        switch (message)
        {
            case PeerMessage.Open open: ProtobufParts.Write(writer, OpenField, open, WriteOpen); break;
            case PeerMessage.Request request: ProtobufParts.Write(writer, RequestField, request, WriteRequest); break;
            case PeerMessage.Response response: ProtobufParts.Write(writer, ResponseField, response, WriteResponse); break;
            case PeerMessage.Terminated: writer.WriteBytes(TerminatedField, []); break;
            case PeerMessage.Heartbeat: writer.WriteBytes(HeartbeatField, []); break;
            default: throw new InvalidOperationException($"{message} cannot be sent.");
        }
    }

    /// <returns>The message, or null if it is malformed.</returns>
    public static PeerMessage? Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new ProtobufReader(bytes);
        PeerMessage message = new PeerMessage.Unknown();
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number > HeartbeatField)
            {
                reader.Skip();
                continue;
            }

            int outer = reader.Enter();
            message = number switch
            {
                OpenField => ReadOpen(ref reader),
                RequestField => ReadRequest(ref reader),
                ResponseField => ReadResponse(ref reader),
                TerminatedField => new PeerMessage.Terminated(),
                _ => new PeerMessage.Heartbeat(),
            };
            reader.Leave(outer);
        }

        return reader.Failed ? null : message;
    }

    /// <summary>Reads the nonce, URL and ID from the start of an oversized response. Returns null for other messages.</summary>
    public static PeerMessage.Response? ReadTruncatedResponse(ReadOnlySpan<byte> start)
    {
        const byte ResponseTag = (ResponseField << 3) | 2, LastLengthByte = 0x7f;
        if (start is not [ResponseTag, .. var rest]) return null;
        // The reader fails at the truncated resource, which follows the fields that identify it.
        var reader = new ProtobufReader(rest[(rest.IndexOfAnyInRange((byte)0, LastLengthByte) + 1)..]);
        return ReadResponse(ref reader);
    }

    private static void WriteOpen(ProtobufWriter writer, PeerMessage.Open open)
    {
        ProtobufParts.WriteTwoTexts(writer, (open.PeerId, open.Secret));
        ProtobufParts.Write(writer, 3, open.Remote, PeeringRemoteProtobuf.Write);
    }

    private static void WriteRequest(ProtobufWriter writer, PeerMessage.Request request)
    {
        ProtobufParts.WriteTwoTexts(writer, (request.PeerId, request.Nonce));
        writer.WriteText(3, request.Url);
        if (request.Error is not { } error) return;
        int start = writer.Begin(5);
        writer.WriteInt32(1, (int)error.Code);
        writer.WriteText(2, error.Message);
        writer.End(start);
    }

    private static void WriteResponse(ProtobufWriter writer, PeerMessage.Response response)
    {
        ProtobufParts.WriteTwoTexts(writer, (response.Nonce, response.Url));
        writer.WriteText(3, response.Id);
        if (response.TypeUrl is { } type)
        {
            int start = writer.Begin(4);
            writer.WriteText(1, type);
            if (!response.Content.IsEmpty) writer.WriteBytes(2, response.Content.Span);
            writer.End(start);
        }

        writer.WriteInt32(5, response.Operation);
    }

    private static PeerMessage.Open ReadOpen(ref ProtobufReader reader)
    {
        string id = "", secret = "";
        PeeringRemote? remote = null;
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) id = reader.ReadText();
            else if (number == 2) secret = reader.ReadText();
            else if (number == 3) remote = ProtobufParts.Read(ref reader, PeeringRemoteProtobuf.Read);
            else reader.Skip();
        }

        return new PeerMessage.Open(id, secret, remote);
    }

    private static PeerMessage.Request ReadRequest(ref ProtobufReader reader)
    {
        string id = "", nonce = "", url = "";
        GrpcStatus? error = null;
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) id = reader.ReadText();
            else if (number == 2) nonce = reader.ReadText();
            else if (number == 3) url = reader.ReadText();
            else if (number == 5) error = ProtobufParts.Read(ref reader, ReadError);
            else reader.Skip();
        }

        return new PeerMessage.Request(url, nonce, error, id);
    }

    private static GrpcStatus ReadError(ref ProtobufReader reader)
    {
        var error = GrpcStatus.Ok;
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) error = error with { Code = (GrpcCode)reader.ReadInt32() };
            else if (number == 2) error = error with { Message = reader.ReadText() };
            else reader.Skip();
        }

        return error;
    }

    private static PeerMessage.Response ReadResponse(ref ProtobufReader reader)
    {
        string nonce = "", url = "", id = "";
        (string? Type, byte[] Content) resource = (null, []);
        int operation = 0;
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) nonce = reader.ReadText();
            else if (number == 2) url = reader.ReadText();
            else if (number == 3) id = reader.ReadText();
            else if (number == 4) resource = ProtobufParts.Read(ref reader, ReadResource);
            else if (number == 5) operation = reader.ReadInt32();
            else reader.Skip();
        }

        return new PeerMessage.Response(nonce, url, id, resource.Type, resource.Content, operation);
    }

    private static (string? Type, byte[] Content) ReadResource(ref ProtobufReader reader)
    {
        string type = "";
        byte[] content = [];
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) type = reader.ReadText();
            else if (number == 2) content = reader.ReadBytes().ToArray();
            else reader.Skip();
        }

        return (type, content);
    }
}
