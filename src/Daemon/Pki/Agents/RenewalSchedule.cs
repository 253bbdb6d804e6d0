using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>When a certificate is renewed: after a third to a half of its lifetime, so that a failure leaves time to repair it.</summary>
/// <param name="Due">When the first attempt is made.</param>
/// <param name="Deadline">After this time, the renewal is reported as overdue.</param>
internal readonly record struct RenewalSchedule(DateTimeOffset Due, DateTimeOffset Deadline)
{
    private static readonly TimeSpan s_maxGrace = TimeSpan.FromDays(1);

    /// <param name="lifetime">The lifetime of new certificates. A certificate that lasts longer is renewed as if it had this one.</param>
    public static RenewalSchedule Create(X509Certificate2 certificate, TimeSpan lifetime)
    {
        DateTimeOffset expiry = Validity.GetExpiry(certificate);
        DateTimeOffset issuedAt = certificate.NotBefore.ToUniversalTime() + Validity.ClockTolerance;
        // Only a certificate that was not backdated can be this short.
        if (issuedAt >= expiry) issuedAt -= Validity.ClockTolerance;
        if (expiry - issuedAt < lifetime) lifetime = expiry - issuedAt;
        // The random serial number spreads the renewals of a cluster, and gives the same time after a restart.
        double spread = certificate.SerialNumberBytes.Span[^1] / (double)byte.MaxValue;
        DateTimeOffset due = issuedAt + (lifetime * (2 + spread) / 6);
        return new RenewalSchedule(due, due + (lifetime / 4 < s_maxGrace ? lifetime / 4 : s_maxGrace));
    }
}
