using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent;

/// <summary>
/// Reloads certificates that were replaced on disk, and warns before a certificate expires. Invalid files are reported once, and the old
/// certificates stay in use.
/// </summary>
internal sealed class CertificateWatch : IDisposable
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

    private static readonly TimeSpan WarningInterval = TimeSpan.FromDays(1);

    private readonly AgentTls _tls;
    private readonly IMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Action _onTakenOver;
    private readonly Dictionary<string, DateTimeOffset> _warned = new(StringComparer.Ordinal);
    private readonly ITimer _timer;
    private volatile bool _isDisposed;
    private string _seen = "";
    private string _rejected = "";

    /// <param name="onTakenOver">Called after new files are loaded.</param>
    public CertificateWatch(AgentTls tls, IMetrics metrics, TimeProvider time, ILogger logger, Action onTakenOver)
    {
        _tls = tls;
        _metrics = metrics;
        _time = time;
        _logger = logger;
        _onTakenOver = onTakenOver;
        var poll = new CoalescedWork(ConfigFileQueue.Shared, Poll);
        _timer = time.CreateTimer(_ => poll.Request(), null, TimeSpan.Zero, Interval);
    }

    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
    }

    private void Poll()
    {
        if (_isDisposed) return;
        TakeOver();
        ReportExpiry();
    }

    private void TakeOver()
    {
        bool changed = _tls.HaveFilesChanged(out string files);
        bool settled = files == _seen;
        _seen = files;
        if (!changed || !settled || files == _rejected) return;
        _rejected = _tls.Reload() is null ? "" : files;
        if (_rejected.Length == 0) _onTakenOver();
    }

    private void ReportExpiry()
    {
        (TimeSpan Left, TimeSpan Lifetime)? first = null;
        foreach (TlsContext context in (TlsContext[])[_tls.Cluster, _tls.Https])
        {
            if (context.Certificate is not { } certificate) continue;
            TimeSpan left = certificate.NotAfter.ToUniversalTime() - _time.GetUtcNow().UtcDateTime;
            if (first is null || left < first.Value.Left) first = (left, certificate.NotAfter - certificate.NotBefore);
            Warn(context.Settings.CertFile, certificate, left);
        }

        if (first is null) return;
        _metrics.SetGauge("agent.tls.cert.lifetime", first.Value.Lifetime.TotalSeconds);
        _metrics.SetGauge("agent.tls.cert.expiry", Math.Floor(first.Value.Left.TotalSeconds));
    }

    private void Warn(string file, X509Certificate2 certificate, TimeSpan left)
    {
        TimeSpan share = (certificate.NotAfter - certificate.NotBefore) * WarningShare;
        if (left > (share < WarningTime ? share : WarningTime)) return;
        DateTimeOffset now = _time.GetUtcNow();
        if (_warned.TryGetValue(certificate.Thumbprint, out DateTimeOffset last) && now - last < WarningInterval) return;
        _warned[certificate.Thumbprint] = now;
        DateTime end = certificate.NotAfter.ToUniversalTime();
        if (left > TimeSpan.Zero) _logger.CertificateExpiresSoon(file, end, left);
        else _logger.CertificateExpired(file, end);
    }
}
