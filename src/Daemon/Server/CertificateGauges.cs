using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Summarizes the certificates that the live agents advertise in gossip, so that scraping the servers covers every agent, and those of
/// API gateways. The number of series does not depend on the number of certificates. Not thread safe.
/// </summary>
internal sealed class CertificateGauges(IMetrics metrics)
{
    private readonly List<CertificateTag> _tags = [];
    private IReadOnlyList<Member>? _parsed;

    /// <summary>The expiry of each inline certificate by its PEM, so that it is parsed only once.</summary>
    private Dictionary<string, DateTimeOffset?> _gatewayExpiries = [];

    private bool _hasReportedGateways;

    /// <summary>Emits nothing if no agent advertises a certificate. An expiry that no agent has is NaN.</summary>
    /// <param name="members">The pool, which is the same list until a member changes.</param>
    public void Report(IReadOnlyList<Member> members, DateTimeOffset time)
    {
        if (!ReferenceEquals(members, _parsed)) Parse(members);
        if (_tags.Count == 0) return;
        long now = time.ToUnixTimeSeconds();
        double earliest = double.NaN, earliestManual = double.NaN, earliestCa = double.NaN;
        int overdue = 0, notValidYet = 0;
        foreach (CertificateTag tag in _tags)
        {
            earliest = double.MinNumber(earliest, tag.Expiry);
            if (tag.Start > now) notValidYet++;
            if (tag.CaExpiry != 0) earliestCa = double.MinNumber(earliestCa, tag.CaExpiry);
            if (tag.RenewalDue == 0) earliestManual = double.MinNumber(earliestManual, tag.Expiry);
            else if (tag.RenewalDue < now) overdue++;
        }

        metrics.SetGauge(ExpiryKind.AgentCertificate.Gauge, earliest - now);
        metrics.SetGauge(ExpiryKind.ManualCertificate.Gauge, earliestManual - now);
        metrics.SetGauge(ExpiryKind.AgentCa.Gauge, earliestCa - now);
        metrics.SetGauge("members.tls.renewal.overdue", overdue);
        metrics.SetGauge("members.tls.cert.not_yet_valid", notValidYet);
    }

    /// <summary>Emits nothing until there is an inline certificate, and NaN once the last one has been deleted.</summary>
    public void ReportGateways(IEnumerable<InlineCertificateConfigEntry> entries, DateTimeOffset time)
    {
        _gatewayExpiries = entries.Select(static entry => entry.Certificate).Distinct().ToDictionary(
            static pem => pem, pem => _gatewayExpiries.GetValueOrDefault(pem) ?? CertificateText.FindExpiry(pem));
        _hasReportedGateways |= _gatewayExpiries.Count > 0;
        if (_hasReportedGateways)
            metrics.SetGauge(ExpiryKind.GatewayCertificate.Gauge, (_gatewayExpiries.Values.Min() - time)?.TotalSeconds ?? double.NaN);
    }

    private void Parse(IReadOnlyList<Member> members)
    {
        _parsed = members;
        _tags.Clear();
        foreach (Member member in members)
        {
            if (member.Status == MemberStatus.Alive && CertificateTag.TryParse(member.Tag(CertificateTag.Key), out CertificateTag tag))
                _tags.Add(tag);
        }
    }
}
