using System.Net;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>The state of one DNS lookup: the question, and the data that its response depends on.</summary>
/// <param name="Name">The full query name, in lowercase.</param>
internal sealed record DnsLookup(DnsSettings Settings, byte[] Name, RecordType Type)
{
    /// <summary>The maximum length of a CNAME chain within the local domains.</summary>
    private const int FollowedMax = 3;

    /// <summary>The zone that contains the name, and in which the response names its targets. The primary zone for other names.</summary>
    public DnsZone Zone { get; } = Settings.FindZone(Name, out _) ?? Settings.Zone;

    /// <summary>The parsed name; null until it is needed, and for names outside the local domains.</summary>
    public QuestionName? ParsedName { get; set; }

    /// <summary>The client's address: the EDNS client subnet if present, otherwise the source address.</summary>
    public IPAddress Client { get; init; } = IPAddress.None;

    /// <inheritdoc cref="DnsRequest.Token"/>
    public string Token { get; init; } = "";

    public bool HasEdns { get; init; }

    /// <summary>How many more CNAMEs within the local domains may be followed.</summary>
    public int Level { get; init; } = FollowedMax;

    /// <summary>Cancels the lookup when its result is not needed anymore.</summary>
    public CancellationToken Cancellation { get; init; }

    /// <summary>Whether the response can be cached: it depends only on the rows that were read, and is valid until they change.</summary>
    public bool IsStorable { get; set; } = true;

    /// <summary>
    /// Whether the local state store's version determines the rows. Otherwise every query must read the rows again, and a cached response
    /// only saves rebuilding it from the same <see cref="Rows"/>.
    /// </summary>
    public bool IsLocal { get; set; } = true;

    /// <summary>Whether a read returned its last result, because no server was available.</summary>
    public bool UsesLastResult { get; set; }

    /// <summary>Whether a member of a datacenter group is missing.</summary>
    public bool IsPartial { get; set; }

    /// <summary>Whether instances may exist that the lookup could not see, so that resolvers must not cache its response.</summary>
    public bool IsIncomplete => UsesLastResult || IsPartial;

    /// <summary>The rows that the response was built from, if the same rows always produce the same response.</summary>
    public object? Rows { get; private set; }

    /// <summary>The response cached for an earlier state, or null.</summary>
    public EncodedResponse? Known { get; init; }

    /// <summary>The rows that <c>Known</c> was built from.</summary>
    public object? KnownRows { get; init; }

    /// <summary>Whether <c>Known</c> is still valid, in which case no new response was built.</summary>
    public bool IsUnchanged { get; private set; }

    /// <summary>Records the rows that the lookup found.</summary>
    /// <returns>True if they are the rows of the cached response, which then need not be rebuilt.</returns>
    public bool Note(object rows)
    {
        Rows = rows;
        return IsUnchanged = IsStorable && ReferenceEquals(rows, KnownRows);
    }
}
