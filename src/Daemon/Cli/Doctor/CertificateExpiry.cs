using System.Globalization;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Reports a certificate that has expired or will expire soon. Used for both the servers and the queried agent.</summary>
internal static class CertificateExpiry
{
    private static readonly TimeSpan s_warningPeriod = TimeSpan.FromDays(28);

    public static void Check(string node, DateTimeOffset expiry, Diagnosis diagnosis, Remedies remedies)
    {
        TimeSpan remaining = expiry - DateTimeOffset.UtcNow;
        if (remaining > s_warningPeriod) return;
        string time = expiry.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        string remedy = remedies.FormatLocal("tls cert renew CERTIFICATE");
        if (remaining <= TimeSpan.Zero) diagnosis.AddCritical(Areas.Certificates, $"the certificate of {node} expired at {time}", remedy);
        else diagnosis.AddWarning(Areas.Certificates, $"the certificate of {node} expires at {time}", remedy);
    }
}
