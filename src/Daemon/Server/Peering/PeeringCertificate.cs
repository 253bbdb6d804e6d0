using System.Security.Authentication;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>
/// The mesh certificate that this server presents to dialers. It is obtained once the cluster is an acceptor or a dialer connects, and its
/// key is only in memory. Thread safe.
/// </summary>
/// <param name="services">Forwards RPCs to the leader.</param>
internal sealed class PeeringCertificate(PeerContext context, RpcServices services)
{
    /// <summary>How long a handshake waits for the first certificate, and a follower for the key that the leader has written.</summary>
    private static readonly TimeSpan s_waitMax = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private volatile Leaf? _leaf;
    private Task _issuing = Task.CompletedTask;
    private Backoff _backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(16));
    private TimeSpan _retryAt;
    private volatile string? _error;

    private DateTimeOffset Now => context.Time.GetUtcNow();

    /// <inheritdoc cref="Daemon.Grpc.IPeerListener.CreateHandshakeAsync"/>
    public async ValueTask<TlsHandshake> CreateHandshakeAsync(string serverName)
    {
        ClusterState state = context.State;
        string domain = PeerTrust.GetLocalDomain(state);
        // A dialer of a deleted peering also needs a certificate, to learn of the deletion. Other clients cause no signing.
        bool isDialer = serverName.Equals(PeeringNames.ServerName(context.Server.Datacenter, domain), StringComparison.OrdinalIgnoreCase);
        if (isDialer)
        {
            Task issuing = RefreshAsync(state);
            if (_leaf is not { } held || held.TrustDomain != domain || held.Expiry <= Now || held.Start > Now)
                await issuing.WaitAtMostAsync(s_waitMax, context.Time, CancellationToken.None);
        }

        string cause = _error ?? (isDialer ? "the CA has not signed it yet" : "no dialer has requested it by its name");
        return _leaf?.Tls.ForHttps() ?? throw new AuthenticationException("this server has no peering certificate: " + cause);
    }

    /// <summary>Keeps the certificate current while the cluster is an acceptor, so that dialers do not depend on the CA being up.</summary>
    public async Task RenewAsync(CancellationToken stop)
    {
        var watches = new WatchSet();
        while (!stop.IsCancellationRequested)
        {
            ClusterState state = context.State;
            ulong version = state.Version;
            watches.Clear();
            TimeSpan wait = PeerContext.IdleWait;
            if (state.Peerings(watches).Value.Any(static peering => peering is { IsActive: true, IsDialer: false }))
            {
                _ = state.CaRoots(watches);
                await RefreshAsync(state).WaitAsync(stop);
                lock (_gate) wait = GetTimeUntilDue(context.State);
            }

            await context.Server.Store.Watches.WaitAsync(watches, version, wait > TimeSpan.Zero ? wait : TimeSpan.Zero, stop);
        }
    }

    /// <summary>A certificate that is not valid yet was signed while a clock was ahead, and is due immediately.</summary>
    private TimeSpan GetTimeUntilDue(ClusterState state)
    {
        (DateTimeOffset now, TimeSpan backoff) = (Now, _retryAt - context.Now);
        return _leaf is { } leaf && leaf.RootId == state.ActiveCaRoot?.Id && leaf.Start <= now && leaf.RenewAt - now > backoff
            ? leaf.RenewAt - now : backoff;
    }

    /// <summary>Starts a signing request if one is due and none is in flight. Returns the request that is in flight.</summary>
    private Task RefreshAsync(ClusterState state)
    {
        lock (_gate)
        {
            if (_issuing.IsCompleted && GetTimeUntilDue(state) <= TimeSpan.Zero) _issuing = Task.Run(IssueAsync);
            return _issuing;
        }
    }

    private async Task IssueAsync()
    {
        ClusterState state = context.State;
        string? error = state.ActiveCaRoot is { } root
            ? await RequestAsync(PeerTrust.GetLocalDomain(state), root) : "the CA has not been initialized";
        TimeSpan backoff;
        lock (_gate)
        {
            if (error is null) _backoff.Reset();
            // A success also waits, in case the certificate is already due.
            _retryAt = context.Now + (backoff = _backoff.Next());
        }

        if (error is not null) PeerStreamLog.SigningFailed(context.Logger, backoff, _error = error);
    }

    /// <returns>The error, or null.</returns>
    private async Task<string?> RequestAsync(string trustDomain, CARoot root)
    {
        string datacenter = context.Server.Datacenter;
        using var key = SigningKey.Create();
        string name = PeeringNames.ServerName(datacenter, trustDomain);
        string csr = SigningRequest.Create(new SpiffeServer(trustDomain, datacenter), key, [name]);
        RpcResult<string> signed = await SignAsync(csr);
        if (signed.Error is { } unsigned) return unsigned;
        TlsSettings settings = context.CreateTlsSettings(new AutoConfigCertificates(signed.Value, key.Export(), [], []));
        if (TlsSource.TryLoad(settings, NullLogger.Instance, out string? error) is not { } tls) return error;
        // During a rotation, the new root is published shortly before it signs.
        if (CertificateChains.Build([tls.Certificate!, .. tls.Intermediates], CertificateChains.Parse(root.RootCert, "the root")) is [])
            return "the certificate is not from the active root";
        (DateTimeOffset start, DateTimeOffset expiry) = CertificateText.ReadValidity(signed.Value);
        if (_leaf is { } held && held.RootId == root.Id && held.Start > Now && start >= held.Start)
            return "neither the current nor a new certificate is valid yet; compare this server's clock with the leader's";
        _leaf = new Leaf(tls, trustDomain, root.Id, start, expiry);
        return null;
    }

    /// <summary>A request without a proof is denied, but makes the leader write the key, which then arrives through Raft.</summary>
    private async Task<RpcResult<string>> SignAsync(string csr)
    {
        var request = new ServerSignRequest { Csr = csr, Proof = PeerCredentialService.Prove(context.State, csr, watches: null) };
        RpcResult<string> signed = await services.CallAsync(PeerStreamMethods.SignServer, request);
        if (request.Proof.Length > 0 || signed.Error is not { } error || !RpcErrors.IsPermissionDenied(error)) return signed;
        var watches = new WatchSet();
        for (TimeSpan end = context.Now + s_waitMax; context.Now < end; watches.Clear())
        {
            ClusterState state = context.State;
            if (PeerCredentialService.Prove(state, csr, watches) is { Length: > 0 } proof)
                return await services.CallAsync(PeerStreamMethods.SignServer, request with { Proof = proof });
            await context.Server.Store.Watches.WaitAsync(watches, state.Version, s_waitMax, CancellationToken.None);
        }

        return RpcResult<string>.Fail("this server has not caught up with the leader");
    }

    /// <param name="RootId">The root that was active when the certificate was requested.</param>
    private sealed record Leaf(TlsSource Tls, string TrustDomain, string RootId, DateTimeOffset Start, DateTimeOffset Expiry)
    {
        public DateTimeOffset RenewAt => Start + ((Expiry - Start) / 2);
    }
}
