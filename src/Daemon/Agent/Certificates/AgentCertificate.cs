using System.Net;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Manages a client agent's certificate when it is issued by the servers instead of loaded from files. Obtains the first certificate before
/// the agent joins the cluster, and renews it before it expires. Startup blocks only if there is no certificate from a previous run.
/// </summary>
/// <param name="knownServer">Returns a server known from the gossip pool, or null.</param>
internal sealed class AgentCertificate(
    Enrollment enrollment, AgentTls tls, LeafCertificates leaves, AgentCache cache, Func<string> token, Func<IPEndPoint?> knownServer,
    TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromMinutes(1);
    private static readonly BackoffPolicy s_backoff = BackoffPolicy.Constant(TimeSpan.FromSeconds(10));

    /// <summary>Short, because the servers of a rebuilt cluster reject the restored certificate, and all RPCs fail meanwhile.</summary>
    private static readonly TimeSpan s_maxReplaceBackoff = TimeSpan.FromSeconds(15);

    private readonly BackgroundTask _task = new("agent certificate renewal", time, logger);
    private IReadOnlyList<string> _caCertificates = [];
    private bool _verifiesNames;
    private bool _isRestored;
    private ulong _index;
    private ulong _rootsIndex;

    /// <summary>Null unless the servers issue the agent token together with the certificate.</summary>
    public LostTokenDetector? LostToken { private get; init; }

    private bool IsOver => tls.Cluster.Certificate is { } used && Validity.GetExpiry(used) < time.GetUtcNow();

    private bool IsNotValidYet => tls.Cluster.Certificate is { } used && Validity.GetStart(used) > time.GetUtcNow();

    /// <inheritdoc cref="Enrollment.FirstAsync"/>
    public async Task EnrollAsync(CancellationToken cancellation)
    {
        _isRestored = await TryRestoreAsync();
        if (!_isRestored) await TakeAsync(await enrollment.FirstAsync(tls.Cluster, cancellation));
    }

    /// <summary>Starts renewing the certificate in the background.</summary>
    public void Start() => _task.Start([RenewAsync]);

    public ValueTask DisposeAsync() => _task.StopAsync();

    private async Task<bool> TryRestoreAsync()
    {
        if (await enrollment.RestoreAsync() is not { } restored) return false;
        try
        {
            await TakeAsync(restored);
            return true;
        }
        catch (ConfigException ex)
        {
            CertificateLog.NotRestored(logger, ex.Message);
            return false;
        }
    }

    private async Task TakeAsync(SignedResponse signed)
    {
        _caCertificates = signed.ManualCaRoots ?? [];
        _verifiesNames = signed.VerifyServerHostname;
        await UseAsync(signed.IssuedCert, signed.ConnectCaRoots.Roots);
        leaves.Keep(enrollment.Names with { Token = token() }, signed.IssuedCert);
        CertificateLog.Upgraded(logger);
    }

    /// <exception cref="ConfigException">The certificate is unusable; the old certificate stays in use.</exception>
    private async Task UseAsync(IssuedCert certificate, IReadOnlyList<CARoot> roots)
    {
        _index = certificate.ModifyIndex;
        var certificates = new AutoConfigCertificates(
            certificate.CertPem, certificate.PrivateKeyPem, _caCertificates, [.. roots.Select(static root => root.RootCert)]);
        if (await tls.TakeAsync(certificates, _verifiesNames) is { } unusable) throw new ConfigException(unusable);
    }

    /// <summary>
    /// Renews the certificate through the leaf cache, like a service certificate. Enrolls again if the servers may reject the
    /// certificate: if it is outside its validity, or if it was restored, because the cluster may have a new CA by now.
    /// </summary>
    private async Task RenewAsync(CancellationToken stopping)
    {
        long? enrolledAt = null;
        var loop = new QueryLoop(s_backoff, time, stopping);
        while (await loop.NextAsync())
        {
            try
            {
                if (_isRestored)
                {
                    await TakeAsync(await enrollment.RetryAsync(tls.Cluster, knownServer, s_maxReplaceBackoff, stopping));
                    _isRestored = false;
                }

                if ((IsOver || IsNotValidYet) && (enrolledAt is not { } last || time.GetElapsedTime(last) >= s_step))
                {
                    enrolledAt = time.GetTimestamp();
                    await EnrollAgainAsync(stopping);
                }

                if (LostToken is { } lost && await lost.ShouldEnrollAsync(stopping)) await ReplaceTokenAsync(lost.Delay, stopping);
                if (await FollowAsync(stopping) is { } error) CertificateLog.NotRenewed(logger, error);
                else if (!IsOver) continue;
            }
            catch (ConfigException unusable)
            {
                CertificateLog.NotUsable(logger, unusable.Message);
            }

            loop.Fail();
        }
    }

    private async Task EnrollAgainAsync(CancellationToken stopping)
    {
        if (IsOver) CertificateLog.Expired(logger);
        if (await enrollment.TryAsync(tls.Cluster, knownServer(), stopping) is not { } signed) return;
        // If this host's clock is behind, only time makes a certificate valid, and a successor would start even later.
        if (IsOver || signed.IssuedCert.ValidAfter.ToUtc() < Validity.GetStart(tls.Cluster.Certificate!)) await TakeAsync(signed);
    }

    private async Task ReplaceTokenAsync(TimeSpan retryDelay, CancellationToken stopping)
    {
        CertificateLog.TokenLost(logger);
        if (await enrollment.TryAsync(tls.Cluster, knownServer(), stopping) is { } signed) await TakeAsync(signed);
        else CertificateLog.TokenNotReplaced(logger, retryDelay);
    }

    /// <summary>
    /// Waits up to one step for a new certificate, then installs it along with any changed roots. Returns null, or the servers' error.
    /// </summary>
    private async Task<string?> FollowAsync(CancellationToken stopping)
    {
        LeafRequest wanted = enrollment.Names with
        {
            Token = token(),
            MinIndex = Math.Max(_index, 1),
            Wait = LostToken is null ? s_step : LostTokenDetector.Interval,
            Cancellation = stopping,
        };
        RpcResult<IssuedCert> next = (await leaves.GetAsync(wanted)).Result;
        RpcResult<IndexedCARoots> roots = await cache.RootsAsync(new DcSpecificRequest { Cancellation = stopping });
        stopping.ThrowIfCancellationRequested();
        if ((next.Error ?? roots.Error) is { } error) return error;
        if (next.Value.ModifyIndex == _index && roots.Meta.Index == _rootsIndex) return null;
        await UseAsync(next.Value, roots.Value.Roots);
        _rootsIndex = roots.Meta.Index;
        await enrollment.RenewedAsync(next.Value, roots);
        return null;
    }
}
