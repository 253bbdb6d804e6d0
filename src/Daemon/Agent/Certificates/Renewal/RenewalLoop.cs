using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates.Renewal;

/// <summary>
/// Implements <c>auto_renew</c>: follows the configured files and the CA history, and replaces the agent's certificate when it is due,
/// when it is not valid yet because a clock was ahead, or when the cluster has a new CA.
/// </summary>
internal sealed class RenewalLoop(CredentialStore store, ICertificateSource source, IMetrics metrics, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    private const string FailureCounter = "agent.tls.renewal.failures";

    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30), Jitter: 0.25);
    private static readonly TimeSpan s_minInterval = TimeSpan.FromSeconds(1);

    private readonly BackgroundTask _task = new("automatic certificate renewal", time, logger);
    private readonly LogThrottle _failureLog = LogThrottle.OncePer(TimeSpan.FromHours(1), time);
    private int _failures;

    private bool IsNotValidYet => Validity.GetStart(store.Current.Certificate) > time.GetUtcNow();

    /// <summary>Returns when the agent should have replaced a certificate, or null if it is not the one that renews itself.</summary>
    public DateTimeOffset? GetDeadline(X509Certificate2 certificate) => certificate.Thumbprint == store.Current.Certificate.Thumbprint
        ? RenewalSchedule.Create(certificate, source.Lifetime).Deadline : null;

    /// <summary>Renews the certificate once if it is due. A server does this before it accepts connections.</summary>
    public async Task RenewIfDueAsync(CancellationToken cancellation)
    {
        try
        {
            await FollowHistoryAsync(cancellation);
            if (!store.Current.IsFromNewestCa || IsNotValidYet || GetTimeUntilDue() <= TimeSpan.Zero) await RenewAsync(cancellation);
            _failures = 0;
            _failureLog.Reset();
        }
        catch (CertificateException ex)
        {
            _failures++;
            metrics.IncrCounter(FailureCounter);
            if (!_failureLog.ShouldLog(ex.Message)) return;
            RenewalLog.NotRenewed(logger, ex.Message, store.Current.Certificate.NotAfter.ToUniversalTime());
        }
    }

    public void Start() => _task.Start([RunAsync, PollFilesAsync]);

    public ValueTask DisposeAsync() => _task.StopAsync();

    private async Task RunAsync(CancellationToken stopping)
    {
        int version = 0;
        long lastAttempt = 0;
        TimeSpan backoff = TimeSpan.Zero;
        while (true)
        {
            long ticks = Math.Clamp(GetTimeUntilDue().Ticks, s_minInterval.Ticks, CertificateWatch.Interval.Ticks);
            await Task.Delay(TimeSpan.FromTicks(ticks), time, stopping);
            // A new CA may be what the failed attempts have lacked.
            if (source.NewestVersion != version) (version, _failures) = (source.NewestVersion, 0);
            if (_failures > 0 && time.GetElapsedTime(lastAttempt) < backoff) continue;
            await RenewIfDueAsync(stopping);
            if (_failures > 0) (lastAttempt, backoff) = (time.GetTimestamp(), s_backoff.GetDelay(_failures, Random.Shared.NextDouble()));
        }
    }

    private async Task PollFilesAsync(CancellationToken stopping)
    {
        var rejectionLog = LogThrottle.OnChange(time);
        while (true)
        {
            await Task.Delay(CertificateWatch.Interval, time, stopping);
            try
            {
                await ConfigFileQueue.Shared.RunAsync(store.Poll);
                rejectionLog.Reset();
            }
            catch (CertificateException ex)
            {
                if (rejectionLog.ShouldLog(ex.Message)) RenewalLog.FilesRejected(logger, ex.Message);
            }
        }
    }

    private TimeSpan GetTimeUntilDue() => RenewalSchedule.Create(store.Current.Certificate, source.Lifetime).Due - time.GetUtcNow();

    private async Task FollowHistoryAsync(CancellationToken cancellation)
    {
        if (await source.FetchHistoryAsync(store.Current, cancellation) is not { } history) return;
        await ConfigFileQueue.Shared.RunAsync(() => store.SaveHistory(history));
        RenewalLog.HistoryAdopted(logger, history.Version, CertificateChains.GetKeyId(history.Newest));
        if (!store.Current.IsFromNewestCa) await Task.Delay(source.Spread * Random.Shared.NextDouble(), time, cancellation);
    }

    private async Task RenewAsync(CancellationToken cancellation)
    {
        ActiveCredentials current = store.Current;
        using var key = SigningKey.Create();
        string chain = await source.RenewAsync(current, key, cancellation);
        // Time makes the current certificate valid. Successors that start even later would never be.
        if (current.IsFromNewestCa && IsNotValidYet
            && Validity.GetStart(CertificateChains.Parse(chain, "the reply")[0]) >= Validity.GetStart(current.Certificate))
        {
            throw new CertificateException("neither the current nor a new certificate is valid yet; compare this clock with the servers'");
        }

        await ConfigFileQueue.Shared.RunAsync(() => store.SaveCertificate(current, chain, key));
        RenewalLog.Renewed(logger, store.Current.Certificate.NotAfter.ToUniversalTime());
        if (RenewalSchedule.Create(store.Current.Certificate, source.Lifetime).Deadline < time.GetUtcNow())
            throw new CertificateException("the new certificate is already overdue; this host's clock may be ahead of the server's");
    }
}
