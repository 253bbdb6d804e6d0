using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Routes a query to the local zone or the recursors, and builds the response for the local zone. Thread safe.</summary>
internal sealed class QueryResolver(ZoneSearch zone)
{
    /// <summary>The SERVFAIL response for when all recursors failed.</summary>
    public static readonly EncodedResponse s_serverFailure =
        new(ResponseCode.ServerFailure, AnswerSection.Empty, AnswerSection.Empty) { IsAuthoritative = false, IsRecursive = true };

    private static readonly EncodedResponse s_refused =
        new(ResponseCode.Refused, AnswerSection.Empty, AnswerSection.Empty) { IsAuthoritative = false, HasEdns = false };

    private static readonly EncodedResponse s_failed = EncodedResponse.Empty(ResponseCode.ServerFailure);
    private static readonly EncodedResponse s_unsupported = EncodedResponse.Empty(ResponseCode.NotImplemented);

    /// <summary>Returns the response, or null if the query must be forwarded to the recursors.</summary>
    public ValueTask<EncodedResponse?> FindAsync(DnsLookup lookup)
    {
        DnsSettings settings = lookup.Settings;
        if (settings.FindZone(lookup.Name, out int labels) is not null)
            return lookup.Type == RecordType.Ds && settings.IsRecursive ? default : FindInZoneAsync(lookup, labels);
        if (DnsName.IsWithin(lookup.Name, ReverseName.Zone, out _)) return FindReverseAsync(lookup);
        lookup.IsStorable = false;
        return settings.IsRecursive ? default : new(s_refused);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<EncodedResponse?> FindInZoneAsync(DnsLookup lookup, int labels)
    {
        switch (lookup.Type)
        {
            case RecordType.Soa:
                var authority = new AnswerSection([new AnswerPart(lookup.Zone.Authority)]);
                return new EncodedResponse(ResponseCode.NoError, authority, LimitTtl(await zone.FindServersAsync(lookup), lookup));
            case RecordType.Ns:
                AnswerSection servers = await zone.FindServersAsync(lookup);
                return new EncodedResponse(ResponseCode.NoError, LimitTtl(servers, lookup), AnswerSection.Empty);
            case RecordType.Axfr:
                return s_unsupported;
        }

        ZoneResult finding = await zone.FindAsync(lookup, labels);
        return lookup.IsUnchanged ? lookup.Known : ToResponse(finding, lookup);
    }

    private async ValueTask<EncodedResponse?> FindReverseAsync(DnsLookup lookup)
    {
        // An incomplete address is an ancestor of complete ones, so it must not be reported as nonexistent.
        ZoneResult finding = ReverseName.Address(lookup.Name) is { } address
            ? await zone.FindByAddressAsync(address, lookup) : ZoneResult.NoData;
        if (finding.Kind == ZoneResultKind.Found)
            return lookup.Type is RecordType.Ptr or RecordType.Any ? ToResponse(finding, lookup) : lookup.Zone.NoData;
        lookup.IsStorable = false;
        // If the catalog cannot be read, a recursor must not get the chance to deny the address of a node.
        return finding.Kind != ZoneResultKind.Failed && lookup.Settings.IsRecursive ? null : ToResponse(finding, lookup);
    }

    private static EncodedResponse ToResponse(in ZoneResult finding, DnsLookup lookup)
    {
        // Don't cache nonexistent names; their number is unbounded.
        if (finding.Kind is ZoneResultKind.Unknown or ZoneResultKind.Failed) lookup.IsStorable = false;
        return finding.Kind switch
        {
            // Resolvers cache NXDOMAIN, and only a server knows that a name has no instances.
            ZoneResultKind.Unknown => lookup.IsIncomplete ? s_failed : lookup.Zone.Unknown,
            ZoneResultKind.NoData => lookup.Zone.NoData,
            ZoneResultKind.Failed => s_failed,
            _ => new EncodedResponse(ResponseCode.NoError, LimitTtl(finding.Answers, lookup), LimitTtl(finding.Others, lookup))
            {
                IsForSubnet = finding.IsForSubnet,
            },
        };
    }

    /// <summary>Keeps resolvers from caching the records of a last or partial result beyond the outage.</summary>
    private static AnswerSection LimitTtl(AnswerSection section, DnsLookup lookup) =>
        lookup.IsIncomplete ? section with { Parts = [.. section.Parts.Select(static part => part.WithZeroTtl())] } : section;
}
