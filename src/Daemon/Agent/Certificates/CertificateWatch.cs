using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Reloads certificates that were replaced on disk, and reports when they and their CAs expire. Invalid files are reported once, and the
/// old certificates stay in use. Runs on <see cref="ConfigFileQueue"/>.
/// </summary>
/// <param name="onReloaded">Called after new files are loaded.</param>
internal sealed class CertificateWatch(AgentTls tls, IMetrics metrics, TimeProvider time, ILogger logger, Action onReloaded) : IDisposable
{
    /// <summary>
    /// The polling interval. New files are loaded within three intervals: they must be unchanged across two polls, because the key and the
    /// certificate are not replaced atomically.
    /// </summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Consul's thresholds: warn when the remaining validity is below both this duration and the given fraction of the certificate's
    /// lifetime.
    /// </summary>
    private static readonly TimeSpan WarningTime = TimeSpan.FromDays(28);
    private const double WarningShare = 0.4;

    private static readonly TimeSpan CaWarningTime = TimeSpan.FromDays(90);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromDays(1);

    private readonly TlsContext[] _contexts = tls.Grpc is null ? [tls.Cluster, tls.Https] : [tls.Cluster, tls.Https, tls.Grpc];
    private readonly CertificateStatus?[] _statuses = new CertificateStatus?[3];
    private readonly Dictionary<string, DateTimeOffset> _warned = new(StringComparer.Ordinal);
    private ITimer? _timer;
    private volatile bool _isDisposed;
    private string _seen = "";
    private string _rejected = "";
    private CertificateTag _announced;

    /// <summary>Returns when a certificate should have renewed itself, or null if the operator renews it.</summary>
    public Func<X509Certificate2, DateTimeOffset?> GetRenewalDeadline { get; init; } = static _ => null;

    /// <summary>Receives the state of the certificates whenever it changes.</summary>
    public Action<CertificateTag>? Announce { get; init; }

    /// <summary>Reports the certificates once, and starts polling.</summary>
    public Task StartAsync()
    {
        var poll = new CoalescedWork(ConfigFileQueue.Shared, Poll);
        _timer = time.CreateTimer(_ => poll.Request(), null, Interval, Interval);
        return ConfigFileQueue.Shared.RunAsync(Poll);
    }

    /// <summary>Loads files that are known to be complete, without waiting for two polls.</summary>
    public void ReloadIfChanged()
    {
        if (!_isDisposed && tls.HaveFilesChanged(out _seen)) Poll();
    }

    public void Dispose()
    {
        _isDisposed = true;
        _timer?.Dispose();
    }

    private void Poll()
    {
        if (_isDisposed) return;
        ReloadSettledFiles();
        Report();
    }

    private void ReloadSettledFiles()
    {
        bool changed = tls.HaveFilesChanged(out string files);
        bool settled = files == _seen;
        _seen = files;
        if (!changed || !settled || files == _rejected) return;
        _rejected = tls.Reload() is null ? "" : files;
        if (_rejected.Length == 0) onReloaded();
    }

    private void Report()
    {
        DateTimeOffset now = time.GetUtcNow();
        CertificateStatus? first = null;
        DateTimeOffset? caExpiry = null;
        for (int i = 0; i < _contexts.Length; i++)
        {
            if ((_statuses[i] = CertificateStatus.Read(_contexts[i], _statuses[i])) is not { } status) continue;
            if (first is null || status.Expiry < first.Expiry) first = status;
            if (caExpiry is null || status.CaExpiry < caExpiry) caExpiry = status.CaExpiry;
            Warn(_contexts[i].Settings.CertFile, status, now);
        }

        if (first is null) return;
        metrics.SetGauge("agent.tls.cert.lifetime", (first.Certificate.NotAfter - first.Certificate.NotBefore).TotalSeconds);
        metrics.SetGauge("agent.tls.cert.expiry", Math.Floor((first.Expiry - now).TotalSeconds));
        if (caExpiry is { } end) metrics.SetGauge("agent.tls.ca.expiry", Math.Floor((end - now).TotalSeconds));
        string caId = _statuses[0]?.Issuers is [.., { } ca] ? CertificateChains.GetKeyId(ca) : "";
        var tag = new CertificateTag(ToSeconds(first.Expiry), ToSeconds(caExpiry), caId, ToSeconds(GetRenewalDeadline(first.Certificate)));
        if (tag != _announced) Announce?.Invoke(_announced = tag);
    }

    private static long ToSeconds(DateTimeOffset? instant) => Math.Max(instant?.ToUnixTimeSeconds() ?? 0, 0);

    private void Warn(string file, CertificateStatus status, DateTimeOffset now)
    {
        foreach (X509Certificate2 ca in status.Issuers)
        {
            if (IsWarningDue(ca, CaWarningTime, now)) logger.CaExpires(ca.Subject, ca.NotAfter.ToUniversalTime());
        }

        if (GetRenewalDeadline(status.Certificate) > now || !IsWarningDue(status.Certificate, WarningTime, now)) return;
        if (status.Expiry > now) logger.CertificateExpiresSoon(file, status.Expiry.UtcDateTime, status.Expiry - now);
        else logger.CertificateExpired(file, status.Expiry.UtcDateTime);
    }

    private bool IsWarningDue(X509Certificate2 certificate, TimeSpan period, DateTimeOffset now)
    {
        TimeSpan share = (certificate.NotAfter - certificate.NotBefore) * WarningShare;
        if (Validity.GetExpiry(certificate) - now > (share < period ? share : period)) return false;
        foreach ((string thumbprint, DateTimeOffset last) in _warned)
        {
            if (now - last >= WarningInterval) _warned.Remove(thumbprint);
        }

        return _warned.TryAdd(certificate.Thumbprint, now);
    }
}
