using System.Net;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Routes a query to the local zone or the recursors, and builds the response for the local zone. Thread safe.</summary>
internal sealed class AnswerFinder(ZoneSearch zone)
{
    /// <summary>The SERVFAIL response for when all recursors failed or none is configured.</summary>
    public static readonly StoredAnswer NobodyKnows =
        new(ResponseCode.ServerFailure, AnswerSection.Empty, AnswerSection.Empty) { IsAuthoritative = false, IsRecursive = true };

    private static readonly StoredAnswer s_refused =
        new(ResponseCode.Refused, AnswerSection.Empty, AnswerSection.Empty) { IsAuthoritative = false, HasEdns = false };

    private static readonly StoredAnswer s_failed = StoredAnswer.Empty(ResponseCode.ServerFailure);
    private static readonly StoredAnswer s_unsupported = StoredAnswer.Empty(ResponseCode.NotImplemented);

    /// <summary>Returns the response, or null if the query must be forwarded to the recursors.</summary>
    public ValueTask<StoredAnswer?> FindAsync(Inquiry inquiry)
    {
        DnsSettings settings = inquiry.Settings;
        if (settings.IsOurs(inquiry.Name, out int labels))
            return inquiry.Type == RecordType.Ds && settings.IsRecursive ? default : FindInZoneAsync(inquiry, labels);
        if (DnsName.IsWithin(inquiry.Name, ReverseName.Zone, out _)) return FindReverseAsync(inquiry);
        inquiry.IsStorable = false;
        return settings.IsRecursive ? default : new(s_refused);
    }

    private async ValueTask<StoredAnswer?> FindInZoneAsync(Inquiry inquiry, int labels)
    {
        DnsSettings settings = inquiry.Settings;
        switch (inquiry.Type)
        {
            case RecordType.Soa:
                var authority = new AnswerSection([new AnswerPart(settings.Authority)]);
                return new StoredAnswer(ResponseCode.NoError, authority, await zone.FindServersAsync(inquiry));
            case RecordType.Ns:
                return new StoredAnswer(ResponseCode.NoError, await zone.FindServersAsync(inquiry), AnswerSection.Empty);
            case RecordType.Axfr:
                return s_unsupported;
        }

        Finding finding = await zone.FindAsync(inquiry, labels);
        if (inquiry.IsUnchanged) return inquiry.Known;
        // Don't cache nonexistent names; their number is unbounded.
        if (finding.Kind is FindingKind.Unknown or FindingKind.Failed) inquiry.IsStorable = false;
        return finding.Kind switch
        {
            FindingKind.Unknown => settings.Unknown,
            FindingKind.NoData => settings.NoData,
            FindingKind.Failed => s_failed,
            _ => new StoredAnswer(ResponseCode.NoError, finding.Answers, finding.Others) { IsForSubnet = finding.IsForSubnet },
        };
    }

    private async ValueTask<StoredAnswer?> FindReverseAsync(Inquiry inquiry)
    {
        IPAddress? address = ReverseName.Address(inquiry.Name);
        if (address is null || await zone.FindByAddressAsync(address, inquiry) is not { } pointer)
        {
            inquiry.IsStorable = false;
            return null;
        }

        AnswerPart[] authority = inquiry.Type == RecordType.Soa ? [new AnswerPart(inquiry.Settings.Authority)] : [];
        return new StoredAnswer(ResponseCode.NoError, new AnswerSection([new AnswerPart(pointer)]), new AnswerSection(authority));
    }
}
