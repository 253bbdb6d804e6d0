using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>The validity period of a new certificate.</summary>
internal readonly record struct Validity(DateTimeOffset IssuedAt, DateTimeOffset NotAfter)
{
    /// <summary>A certificate that is used as soon as it is issued starts this much earlier, for peers whose clocks are behind.</summary>
    public static readonly TimeSpan ClockTolerance = TimeSpan.FromHours(1);

    public DateTimeOffset NotBefore { get; private init; } = IssuedAt;

    /// <exception cref="CertificateException">The number of days is out of range.</exception>
    public static Validity ForDays(DateTimeOffset now, long days)
    {
        double daysMax = Math.Floor((DateTimeOffset.MaxValue - now).TotalDays);
        return days < 1 || days > daysMax
            ? throw new CertificateException($"-days must be between 1 and {daysMax}, not {days}") : new(now, now.AddDays(days));
    }

    public static DateTimeOffset GetStart(X509Certificate2 certificate) => certificate.NotBefore.ToUniversalTime();

    public static DateTimeOffset GetExpiry(X509Certificate2 certificate) => certificate.NotAfter.ToUniversalTime();

    public Validity Backdate() => this with { NotBefore = IssuedAt - ClockTolerance };
}
