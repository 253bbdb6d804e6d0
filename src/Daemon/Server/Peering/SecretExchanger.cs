using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>The dialer's side of <c>ExchangeSecret</c>.</summary>
internal sealed class SecretExchanger(PeerContext context)
{
    private const int ReplyBytesMax = 1024;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(150);

    /// <summary>Addresses are retried for this long. Each is tried once in any case, unless all attempts reach the timeout.</summary>
    private static readonly TimeSpan s_retryTime = TimeSpan.FromSeconds(3), s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Covers the time for which the peer's server holds an RPC during an election.</summary>
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="IPeeringStreams.ExchangeSecretAsync"/>
    public async ValueTask<RpcResult<string>> ExchangeAsync(ClusterPeering dialer, string establishmentSecret, CancellationToken leadership)
    {
        IReadOnlyList<string> gateways = PeerRoutes.FindLocalGateways(context.State);
        byte[] request = GrpcFrame.Encode(new ProtobufWriter(), (dialer.PeerId, establishmentSecret), ProtobufParts.WriteTwoTexts);
        using var timeout = new TimeoutSource(s_timeout, context.Time, leadership);
        var errors = new List<string>();

        // The gateways need a moment to learn the route. A direct connection in that time would let the stream bypass them too.
        return (gateways.Count > 0 ? await TryAsync(gateways) : null) ?? await TryAsync([.. dialer.DialedAddresses, .. gateways])
            ?? RpcResult<string>.Fail(ErrorList.Format([.. errors.Distinct()]));

        async ValueTask<RpcResult<string>?> TryAsync(IReadOnlyList<string> addresses)
        {
            TimeSpan? retryEnd = null;
            int attempts = 0;
            do
            {
                string address = addresses[attempts++ % addresses.Count];
                (string? secret, GrpcStatus status) = await CallAsync(dialer, address, request, timeout.Token);
                if (secret is not null) return RpcResult<string>.Ok(secret);
                if (status.Code == GrpcCode.PermissionDenied) return RpcResult<string>.Fail(PeeringMethods.TokenSpent + status.Message);
                errors.Add($"{PeeringMethods.Unreachable}{GoText.Quote(address)}: {status}");

                // The first attempt does not count, because it can spend the whole retry time waiting for the acceptor's first certificate.
                retryEnd ??= context.Now + s_retryTime;
            }
            while (await context.Time.SleepAsync(s_interval, timeout.Token) && (attempts < addresses.Count || context.Now < retryEnd));
            return null;
        }
    }

    private static string? ReadSecret(byte[] reply)
    {
        var reader = new ProtobufReader(reply);
        (string secret, _) = ProtobufParts.ReadTwoTexts(ref reader);
        return reader.Failed || secret.Length == 0 ? null : secret;
    }

    private async ValueTask<(string? Secret, GrpcStatus Status)> CallAsync(
        ClusterPeering dialer, string address, byte[] request, CancellationToken cancellation)
    {
        (PeerCall? dialed, string? error) =
            await PeerCall.DialAsync(context, dialer, address, PeerMessageCodec.ExchangeSecretPath, cancellation);
        if (dialed is null) return (null, new GrpcStatus(GrpcCode.Unavailable, "connection error: " + error));
        await using PeerCall call = dialed;
        using var timeout = new TimeoutSource(s_callTimeout, context.Time, cancellation);
        Task written = call.Stream.WriteAsync(request).AsTask();
        await written.WaitAtMostAsync(s_callTimeout, context.Time, timeout.Token);
        if (written.IsCompleted) call.Stream.EndRequest();
        // The reply suffices without the status: the acceptor has already spent the token.
        if (await StreamSignal.ReadMessageAsync(call.Stream, new GrpcMessageBuffer(ReplyBytesMax), timeout.Token) is { } reply)
            return (ReadSecret(reply), new GrpcStatus(GrpcCode.Internal, "the reply has no stream secret"));
        return (null, timeout.IsCancellationRequested ? new GrpcStatus(GrpcCode.Unavailable, "no reply in time") : call.Status);
    }
}
