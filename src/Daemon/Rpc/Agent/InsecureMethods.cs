using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The RPC services for agents that do not have a certificate yet: auto-encrypt and auto-config.</summary>
internal static class InsecureMethods
{
    private const int TimeoutSeconds = 45;

    /// <summary>Fetches a client agent's configuration, token and certificate.</summary>
    public static readonly InsecureMethod<AutoConfigRequest, AutoConfigResponse> Configure = new(
        "AutoConfig.InitialConfiguration",
        static (writer, request) => writer.WriteBytes(Encode(request, AutoConfigRequestProtobuf.Write)),
        static (ref reader) => Decode(ref reader, AutoConfigRequestProtobuf.Read),
        ReplyForm.Plain<AutoConfigResponse>(
            static (writer, reply) => writer.WriteBytes(Encode(reply, AutoConfigResponseProtobuf.Write)),
            static (ref reader) => Decode(ref reader, AutoConfigResponseProtobuf.Read)))
    {
        Access = new("an intro token for the node") { IsOpen = true },
        Audit = static (log, request, _) => log.Add("enroll", "node", request.Node),
    };

    /// <summary>Requests a client agent's first certificate.</summary>
    public static readonly InsecureMethod<CASignRequest, SignedResponse> Sign = new(
        "AutoEncrypt.Sign", CASignRequestCodec.Write, CASignRequestCodec.Read,
        ReplyForm.Plain(SignedResponseCodec.Write, SignedResponseCodec.Read))
    {
        Access = new("node:write, which ConnectCA.Sign checks") { IsOpen = true },
        Audit = static (log, _, signed) => log.Add("sign", "certificate", signed?.IssuedCert?.AgentUri),
    };

    /// <summary>Makes an insecure RPC. The connection has no keepalives, so a timeout guards against an unresponsive server.</summary>
    public static async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(
        RpcPool pool, RpcServerAddress server, InsecureMethod<TRequest, TReply> method, TRequest request, TimeProvider time,
        CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(TimeoutSeconds), time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        RpcResponse<RpcResult<TReply>> response = await pool.CallInsecureAsync(server, method.Call, request, limit.Token);
        return response.IsSuccess ? response.Value : RpcResult<TReply>.Fail(response.Error!);
    }

    private static ReadOnlySpan<byte> Encode<T>(T message, ProtobufParts.PartWriter<T> write)
    {
        var writer = new ProtobufWriter();
        write(writer, message);
        return writer.Written;
    }

    /// <summary>Decodes a protobuf message that is wrapped in a single msgpack value.</summary>
    private static T Decode<T>(ref MsgPackReader reader, ProtobufParts.PartReader<T> read)
    {
        var inner = new ProtobufReader(reader.ReadBytesInPlace(out _));
        T message = read(ref inner);
        if (inner.Failed) reader.Fail();
        return message;
    }
}
