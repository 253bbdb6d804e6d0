using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The RPC services for agents that do not have a certificate yet: auto-encrypt and auto-config.</summary>
internal static class InsecureMethods
{
    public const string NotAllowed = "AutoEncrypt.AllowTLS must be enabled in order to use this endpoint";

    private const string ConfigureName = "AutoConfig.InitialConfiguration";
    private const int TimeoutSeconds = 45;

    /// <summary>The client stub that fetches a client agent's configuration, token and certificate.</summary>
    public static readonly RpcMethodCall<AutoConfigRequest, RpcResult<AutoConfigResponse>> Configure = new(
        ConfigureName,
        static (writer, request) => writer.WriteBytes(Encode(request, AutoConfigRequestProtobuf.Write)),
        static (ref reader) => RpcResult<AutoConfigResponse>.Ok(Decode(ref reader, AutoConfigResponseProtobuf.Read)));

    /// <summary>
    /// The client stub that requests a client agent's first certificate. The server side is registered by <see cref="Create"/>.
    /// </summary>
    public static readonly RpcMethodCall<CASignRequest, RpcResult<SignedResponse>> Sign = new(
        "AutoEncrypt.Sign",
        CASignRequestCodec.Write,
        static (ref reader) => RpcResult<SignedResponse>.Ok(SignedResponseCodec.Read(ref reader)));

    /// <param name="services">Used to sign certificates and read the roots, forwarding to the leader if needed.</param>
    /// <param name="tls">Supplies the CA certificates that verify the servers.</param>
    /// <param name="rejection">The error to return if auto-encrypt is not allowed; null if it is.</param>
    /// <param name="configure">The auto-config handler; null if auto-config is disabled.</param>
    public static RpcRegistry Create(
        RpcServices services, TlsContext tls, string? rejection,
        Func<AutoConfigRequest, ValueTask<RpcResult<AutoConfigResponse>>>? configure) => new RpcRegistry()
        .Add(new RpcMethod<CASignRequest, SignedResponse>(
            "AutoEncrypt.Sign",
            RpcScheduling.ThreadPool,
            CASignRequestCodec.Read,
            (request, _) => rejection is null ? SignAsync(services, tls, request) : new(RpcResult<SignedResponse>.Fail(rejection)),
            static (writer, reply) => SignedResponseCodec.Write(writer, reply.Value)))
        .Add(configure is null
            ? new RejectedMethod(ConfigureName, "Auto Config is disabled")
            : new RpcMethod<AutoConfigRequest, AutoConfigResponse>(
                ConfigureName,
                RpcScheduling.ThreadPool,
                static (ref reader) => Decode(ref reader, AutoConfigRequestProtobuf.Read),
                (request, _) => configure(request),
                static (writer, reply) => writer.WriteBytes(Encode(reply.Value, AutoConfigResponseProtobuf.Write))));

    /// <summary>Makes one of these RPCs. The connection has no keepalives, so a timeout guards against an unresponsive server.</summary>
    public static async ValueTask<RpcResponse<TReply>> CallAsync<TRequest, TReply>(
        RpcPool pool, RpcServerAddress server, RpcMethodCall<TRequest, TReply> method, TRequest request, TimeProvider time,
        CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(TimeoutSeconds), time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        return await pool.CallInsecureAsync(server, method, request, limit.Token);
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

    private static async ValueTask<RpcResult<SignedResponse>> SignAsync(RpcServices services, TlsContext tls, CASignRequest request)
    {
        RpcResult<IssuedCert> signed = await services.CallAsync(ConnectCaMethods.Sign, request);
        if (signed.Error is { } unsigned) return RpcResult<SignedResponse>.Fail(unsigned);
        var query = new DcSpecificRequest { Datacenter = request.Datacenter };
        RpcResult<IndexedCARoots> roots = await services.CallAsync(ConnectCaMethods.Roots, query);
        if (roots.Error is { } unknown) return RpcResult<SignedResponse>.Fail(unknown);
        return new SignedResponse
        {
            IssuedCert = signed.Value,
            ConnectCaRoots = roots.Value,
            ManualCaRoots = tls.LocalCaCertificates,
            VerifyServerHostname = tls.Settings.VerifyServerHostname,
        };
    }

    private sealed class RejectedMethod(string name, string error) : RpcMethod(name, RpcScheduling.Inline)
    {
        public override ValueTask InvokeAsync(RpcCall call)
        {
            call.Fail(error);
            return default;
        }
    }
}
