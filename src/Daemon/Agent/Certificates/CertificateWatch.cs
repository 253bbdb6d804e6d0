using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki;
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

    /// <summary>As in Consul, a warning also needs the remaining validity to be below this fraction of the lifetime.</summary>
    private const double WarningShare = 0.4;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromDays(1);

    private readonly TlsSource[] _contexts = tls.Grpc is null ? [tls.Cluster, tls.Https] : [tls.Cluster, tls.Https, tls.Grpc];
    private readonly CertificateStatus?[] _statuses = new CertificateStatus?[3];
    private readonly Dictionary<string, DateTimeOffset> _warned = new(StringComparer.Ordinal);
    private ITimer? _timer;
    private volatile bool _isDisposed;
    private string _seen = "";
    private string _rejected = "";
    private CertificateTag _announced;

    /// <summary>Returns when a certificate should have renewed itself, or null if the operator renews it.</summary>
    public Func<X509Certificate2, DateTimeOffset?> GetRenewalDeadline { get; init; } = static _ => null;

    /// <summary>The address that the HTTPS certificate must have; null not to check.</summary>
    public IPAddress? Address { get; init; }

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
        DateTimeOffset? caExpiry = null, start = null;
        for (int i = 0; i < _contexts.Length; i++)
        {
            if ((_statuses[i] = CertificateStatus.Read(_contexts[i], _statuses[i])) is not { } status) continue;
            if (first is null || status.Expiry < first.Expiry) first = status;
            if (caExpiry is null || status.CaExpiry < caExpiry) caExpiry = status.CaExpiry;
            if (start is null || status.Start > start) start = status.Start;
            Warn(_contexts[i].Settings.CertFile, status, now);
        }

        if (first is null) return;
        metrics.SetGauge("agent.tls.cert.lifetime", (first.Certificate.NotAfter - first.Certificate.NotBefore).TotalSeconds);
        metrics.SetGauge("agent.tls.cert.expiry", Math.Floor((first.Expiry - now).TotalSeconds));
        if (caExpiry is { } end) metrics.SetGauge("agent.tls.ca.expiry", Math.Floor((end - now).TotalSeconds));
        string caId = _statuses[0]?.Issuers is [.., { } ca] ? CertificateChains.GetKeyId(ca) : "";
        var tag = new CertificateTag(
            ToSeconds(first.Expiry), ToSeconds(caExpiry), caId, ToSeconds(GetRenewalDeadline(first.Certificate)), ToSeconds(start),
            HasMoved: Address is not null && _statuses[1]?.Addresses.Contains(Address) == false);
        if (tag != _announced) Announce?.Invoke(_announced = tag);
    }

    private static long ToSeconds(DateTimeOffset? instant) => Math.Max(instant?.ToUnixTimeSeconds() ?? 0, 0);

    private void Warn(string file, CertificateStatus status, DateTimeOffset now)
    {
        foreach (X509Certificate2 ca in status.Issuers)
        {
            if (IsWarningDue(ca, ExpiryKind.AgentCa, now)) logger.CaExpires(ca.Subject, ca.NotAfter.ToUniversalTime());
        }

        if (status.Start > now && TryRecordWarning(status.Certificate, now)) logger.CertificateNotValidYet(file, status.Start.UtcDateTime);
        if (GetRenewalDeadline(status.Certificate) > now || !IsWarningDue(status.Certificate, ExpiryKind.ManualCertificate, now)) return;
        if (status.Expiry > now) logger.CertificateExpiresSoon(file, status.Expiry.UtcDateTime, status.Expiry - now);
        else logger.CertificateExpired(file, status.Expiry.UtcDateTime);
    }

    private bool IsWarningDue(X509Certificate2 certificate, ExpiryKind kind, DateTimeOffset now)
    {
        TimeSpan share = (certificate.NotAfter - certificate.NotBefore) * WarningShare;
        return Validity.GetExpiry(certificate) - now <= (share < kind.Notice ? share : kind.Notice) && TryRecordWarning(certificate, now);
    }

    /// <summary>Returns false if the certificate has had a warning within the interval.</summary>
    private bool TryRecordWarning(X509Certificate2 certificate, DateTimeOffset now)
    {
        foreach ((string thumbprint, DateTimeOffset last) in _warned)
        {
            if ((now - last).Duration() >= WarningInterval) _warned.Remove(thumbprint);
        }

        return _warned.TryAdd(certificate.Thumbprint, now);
    }
}
