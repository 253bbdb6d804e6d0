using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Routes a query to the local zone or the recursors, and builds the response for the local zone. Thread safe.</summary>
internal sealed class AnswerFinder(ZoneSearch zone)
{
    /// <summary>The SERVFAIL response for when all recursors failed.</summary>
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
        if (settings.FindZone(inquiry.Name, out int labels) is not null)
            return inquiry.Type == RecordType.Ds && settings.IsRecursive ? default : FindInZoneAsync(inquiry, labels);
        if (DnsName.IsWithin(inquiry.Name, ReverseName.Zone, out _)) return FindReverseAsync(inquiry);
        inquiry.IsStorable = false;
        return settings.IsRecursive ? default : new(s_refused);
    }

    private async ValueTask<StoredAnswer?> FindInZoneAsync(Inquiry inquiry, int labels)
    {
        switch (inquiry.Type)
        {
            case RecordType.Soa:
                var authority = new AnswerSection([new AnswerPart(inquiry.Zone.Authority)]);
                return new StoredAnswer(ResponseCode.NoError, authority, await zone.FindServersAsync(inquiry));
            case RecordType.Ns:
                return new StoredAnswer(ResponseCode.NoError, await zone.FindServersAsync(inquiry), AnswerSection.Empty);
            case RecordType.Axfr:
                return s_unsupported;
        }

        Finding finding = await zone.FindAsync(inquiry, labels);
        return inquiry.IsUnchanged ? inquiry.Known : ToResponse(finding, inquiry);
    }

    private async ValueTask<StoredAnswer?> FindReverseAsync(Inquiry inquiry)
    {
        // An incomplete address is an ancestor of complete ones, so it must not be reported as nonexistent.
        Finding finding = ReverseName.Address(inquiry.Name) is { } address
            ? await zone.FindByAddressAsync(address, inquiry) : Finding.NoData;
        if (finding.Kind == FindingKind.Found)
            return inquiry.Type is RecordType.Ptr or RecordType.Any ? ToResponse(finding, inquiry) : inquiry.Zone.NoData;
        inquiry.IsStorable = false;
        // If the catalog cannot be read, a recursor must not get the chance to deny the address of a node.
        return finding.Kind != FindingKind.Failed && inquiry.Settings.IsRecursive ? null : ToResponse(finding, inquiry);
    }

    private static StoredAnswer ToResponse(in Finding finding, Inquiry inquiry)
    {
        // Don't cache nonexistent names; their number is unbounded.
        if (finding.Kind is FindingKind.Unknown or FindingKind.Failed) inquiry.IsStorable = false;
        return finding.Kind switch
        {
            FindingKind.Unknown => inquiry.Zone.Unknown,
            FindingKind.NoData => inquiry.Zone.NoData,
            FindingKind.Failed => s_failed,
            _ => new StoredAnswer(ResponseCode.NoError, finding.Answers, finding.Others) { IsForSubnet = finding.IsForSubnet },
        };
    }
}
