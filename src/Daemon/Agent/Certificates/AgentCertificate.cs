using System.Net;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// The certificate that a client agent gets from its servers instead of from files: the first before it joins anybody, the next ones in
/// time. The agent does not go on without.
/// </summary>
/// <param name="knownServer">One that the pool has shown; null for none.</param>
internal sealed class AgentCertificate(
    Enrollment enrollment, AgentTls tls, LeafCertificates leaves, AgentCache cache, Func<string> token, Func<IPEndPoint?> knownServer,
    TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_pauseAfterError = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private Task _work = Task.CompletedTask;
    private IReadOnlyList<string> _authorities = [];
    private bool _verifiesNames;
    private ulong _index;
    private ulong _rootsIndex;

    private bool IsOver => tls.Cluster.Certificate is { } used && used.NotAfter.ToUniversalTime() < time.GetUtcNow().UtcDateTime;

    /// <inheritdoc cref="Enrollment.FirstAsync"/>
    public async Task EnrollAsync(CancellationToken cancellation) =>
        await TakeAsync(await enrollment.FirstAsync(tls.Cluster, cancellation));

    /// <summary>Begins to renew it.</summary>
    public void Start() => _work = RenewAsync(_stop.Token);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _work;
        _stop.Dispose();
    }

    private async Task TakeAsync(SignedResponse signed)
    {
        _authorities = signed.ManualCaRoots ?? [];
        _verifiesNames = signed.VerifyServerHostname;
        await UseAsync(signed.IssuedCert, signed.ConnectCaRoots.Roots);
        leaves.Keep(enrollment.Names with { Token = token() }, signed.IssuedCert);
        CertificateLog.Upgraded(logger);
    }

    /// <exception cref="ConfigException">It cannot be used, and the old one stays.</exception>
    private async Task UseAsync(IssuedCert certificate, IReadOnlyList<CARoot> roots)
    {
        _index = certificate.ModifyIndex;
        var given = new AutoConfigCertificates(
            certificate.CertPem, certificate.PrivateKeyPem, _authorities, [.. roots.Select(static root => root.RootCert)]);
        if (await tls.TakeAsync(given, _verifiesNames) is { } unusable) throw new ConfigException(unusable);
    }

    /// <summary>Follows the certificate as every service does. When it ended without another one, everything begins anew.</summary>
    private async Task RenewAsync(CancellationToken stopping)
    {
        long? enrolledAt = null;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                if (IsOver && (enrolledAt is not { } last || time.GetElapsedTime(last) >= s_step))
                {
                    enrolledAt = time.GetTimestamp();
                    CertificateLog.Expired(logger);
                    if (await enrollment.TryAsync(tls.Cluster, knownServer(), stopping) is { } signed) await TakeAsync(signed);
                }

                if (await FollowAsync(stopping) is { } error) CertificateLog.NotRenewed(logger, error);
                else if (!IsOver) continue;
            }
            catch (ConfigException unusable)
            {
                CertificateLog.NotUsable(logger, unusable.Message);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }

            await Task.Delay(s_pauseAfterError, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits a while for the next certificate, and uses it and other roots. Null, or the error of the servers.</summary>
    private async Task<string?> FollowAsync(CancellationToken stopping)
    {
        LeafRequest wanted = enrollment.Names with
        {
            Token = token(),
            MinIndex = Math.Max(_index, 1),
            Wait = s_step,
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
