using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Serves Consul's <c>PeerStreamService</c> to dialers. Thread safe.</summary>
internal sealed class PeerAcceptor : IPeerListener
{
    /// <summary>The bounds on the first message, which an unauthenticated client sends.</summary>
    private const int OpenBytesMax = 16 * 1024;
    private static readonly TimeSpan s_openTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a new stream waits for the last one, whose end this server may not have seen yet.</summary>
    private static readonly TimeSpan s_slotTimeout = TimeSpan.FromSeconds(1);

    private readonly PeerContext _context;
    private readonly PeerStreamManager _streams;
    private readonly PeeringCertificate _certificate;
    private readonly RpcServices _services;
    private readonly string _namePrefix;

    /// <param name="services">Forwards RPCs to the leader.</param>
    /// <param name="methods">An empty router.</param>
    public PeerAcceptor(
        PeerContext context, PeerStreamManager streams, PeeringCertificate certificate, RpcServices services, GrpcRouter methods)
    {
        (_context, _streams, _certificate, _services, Methods) = (context, streams, certificate, services, methods);
        _namePrefix = PeeringNames.ServerName(context.Server.Datacenter, trustDomain: "");
        methods.Otherwise = new GrpcStatus(GrpcCode.PermissionDenied, "invalid permissions to the specified endpoint");
        methods.Add<(string, string)>(PeerMessageCodec.ExchangeSecretPath, ProtobufParts.ReadTwoTexts, ExchangeSecretAsync);
        methods.AddBidirectional(PeerMessageCodec.StreamPath, StreamAsync);
    }

    public GrpcRouter Methods { get; }

    /// <remarks>Independent of the state, so that a connection's certificate and methods always match.</remarks>
    public bool Serves(string serverName) => serverName.StartsWith(_namePrefix, StringComparison.OrdinalIgnoreCase)
        && serverName.EndsWith("." + SpiffeSigning.DefaultDomain, StringComparison.OrdinalIgnoreCase);

    public ValueTask<TlsHandshake> CreateHandshakeAsync(string serverName) => _certificate.CreateHandshakeAsync(serverName);

    private async ValueTask<GrpcStatus> ExchangeSecretAsync(Http2Stream stream, (string PeeringId, string Secret) request)
    {
        var exchange = new SecretExchangeRequest { PeeringId = request.PeeringId, EstablishmentSecret = request.Secret };
        RpcResult<string> secret = await _services.CallAsync(PeerStreamMethods.ExchangeSecret, exchange);
        if (secret.Error is not { } error) return await GrpcRouter.ReplyAsync(stream, (secret.Value, ""), ProtobufParts.WriteTwoTexts);
        if (PeerStreamMethods.IsInvalidSecret(error)) return new(GrpcCode.PermissionDenied, PeeringErrors.InvalidEstablishmentSecret);
        // The error may name internal addresses, and the caller has not been authenticated.
        PeerStreamLog.ExchangeFailed(_context.Logger, error);
        return new GrpcStatus(GrpcCode.Unavailable, "the acceptor cannot exchange the secret now; its log has the reason");
    }

    private async ValueTask<GrpcStatus> StreamAsync(Http2Stream stream)
    {
        var input = new GrpcMessageBuffer(OpenBytesMax);
        PeerMessage? first;
        using (var timeout = new TimeoutSource(s_openTimeout, _context.Time, CancellationToken.None))
            first = await StreamSignal.ReadMessageAsync(stream, input, timeout.Token) is { } bytes ? PeerMessageCodec.Read(bytes) : null;

        // The state is read after the check, so it has every write of earlier leaders.
        PeerTerm? term = _context.Gate.IsCurrent ? _streams.Term : null;
        var admission = PeerAdmission.Decide(_context.State, first);
        if (term is null) return Redirect(stream, isAuthenticated: admission.Rejection is null);
        if (admission.Rejection is null)
        {
            // A leader that has been replaced may not know that the secret has been revoked.
            if (await _context.Gate.ConfirmAsync(term.Leadership) is not null) return PeerAdmission.Follower;
            admission = await PromoteAsync(first);
        }

        if (admission.Rejection is not { } rejection)
            return await RunAsync(term, stream, input, admission.Peering!, ((PeerMessage.Open)first!).Secret);
        if (admission.SendsTerminated)
            await GrpcRouter.ReplyAsync<PeerMessage>(stream, new PeerMessage.Terminated(), PeerMessageCodec.Write);
        return rejection;
    }

    /// <summary>Names the leader, because it may have joined after the dialer last received the servers' addresses.</summary>
    private GrpcStatus Redirect(Http2Stream stream, bool isAuthenticated)
    {
        ServerContext server = _context.Server;
        if (isAuthenticated && !_context.Gate.IsLeader
            && server.Network.Servers.ByAddress(server.Consensus.Status.LeaderAddress) is { } leader
            && PeerRoutes.FindServer(_context.State, leader.Name) is { } address)
        {
            GrpcRouter.End(stream, PeerAdmission.Follower, new HeaderField(PeerMessageCodec.LeaderTrailer, address));
        }

        return PeerAdmission.Follower;
    }

    /// <summary>Decides again under the lock, and makes a pending secret the active one. That ends a stream with the old secret.</summary>
    private async ValueTask<PeerAdmission> PromoteAsync(PeerMessage? first)
    {
        using IDisposable held = await _context.LockRecordsAsync();
        var admission = PeerAdmission.Decide(_context.State, first);
        return admission.Promotion is { } promotion && await _context.ApplyAsync(promotion) is { } error
            ? admission with { Rejection = new GrpcStatus(GrpcCode.Unavailable, "failed to persist the stream secret: " + error) }
            : admission;
    }

    private async ValueTask<GrpcStatus> RunAsync(
        PeerTerm term, Http2Stream stream, GrpcMessageBuffer input, ClusterPeering peering, string secret)
    {
        PeeringLink link = term.GetLink(peering.Id);
        link.Stream?.DisplaceIfSilent();
        using var timeout = new TimeoutSource(s_slotTimeout, _context.Time, term.Leadership);
        using IDisposable? slot = await link.TryEnterAsync(timeout.Token);
        if (slot is null)
        {
            return term.Leadership.IsCancellationRequested ? PeerAdmission.NoLongerLeader
                : new GrpcStatus(GrpcCode.Unknown, $"there is an active stream for the given PeerID \"{peering.Id}\"");
        }

        var driver = new PeerStreamDriver(_context, link, link.CreateOptions(peering, secret), stream, input)
        {
            DescribeEnd = () => new(GrpcCode.Unavailable, PeerProblems.Shorten(stream.EndReason ?? "the dialer has disconnected")),
        };
        PeerSessionEnd end = await driver.RunAsync(term.Leadership);
        if (end.Reason != PeerEndReason.Failed) return end.Status;
        link.ReportFailure(end.Status.Message);
        PeerStreamLog.Failed(_context.Logger, peering.Name, end.Status.Message);
        return end.Status;
    }
}
