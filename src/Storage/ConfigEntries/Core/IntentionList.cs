using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Converts between the sources of service-intentions entries and the standalone intentions that the API returns.</summary>
public static class IntentionList
{
    /// <summary>Returns the intentions for one destination, in entry order.</summary>
    public static IEnumerable<Intention> Flatten(ServiceIntentionsConfigEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return (entry.Sources ?? []).Select(source => Flatten(entry, source));
    }

    /// <summary>Returns the entry's intentions whose source is a service or the wildcard.</summary>
    internal static IEnumerable<Intention> FlattenFrom(ServiceIntentionsConfigEntry entry, string service) =>
        from source in entry.Sources ?? []
        where source.Name == service || source.Name == ConfigEntryKinds.Wildcard
        select Flatten(entry, source);

    /// <summary>Sorts intentions by descending precedence, then by name.</summary>
    public static IReadOnlyList<Intention> Sorted(IEnumerable<Intention> intentions) =>
    [
        .. intentions.OrderByDescending(static intention => intention.Precedence)
            .ThenBy(static intention => intention.SourcePeer, StringComparer.Ordinal)
            .ThenBy(static intention => intention.SourceNamespace, StringComparer.Ordinal)
            .ThenBy(static intention => intention.SourceName, StringComparer.Ordinal)
            .ThenBy(static intention => intention.DestinationNamespace, StringComparer.Ordinal)
            .ThenBy(static intention => intention.DestinationName, StringComparer.Ordinal),
    ];

    /// <param name="isLegacy">The intention is identified by ID and carries only the fields that legacy intentions support.</param>
    public static SourceIntention GetSource(Intention intention, bool isLegacy)
    {
        ArgumentNullException.ThrowIfNull(intention);
        return new SourceIntention
        {
            Name = intention.SourceName,
            Action = intention.Action,
            Permissions = isLegacy ? null : intention.Permissions,
            LegacyId = intention.Id,
            Type = intention.SourceType,
            Description = intention.Description,
            LegacyMeta = intention.Meta,
            LegacyCreateTime = intention.CreatedAt,
            LegacyUpdateTime = intention.UpdatedAt,
        };
    }

    /// <summary>Converts legacy intentions to config entries, one per destination.</summary>
    public static IReadOnlyList<ServiceIntentionsConfigEntry> GetEntries(IEnumerable<Intention> old) =>
    [
        .. old.GroupBy(static intention => intention.DestinationName, StringComparer.OrdinalIgnoreCase)
            .OrderBy(static group => group.Key, StringComparer.Ordinal)
            .Select(static group => IntentionRules.Normalize(
                new ServiceIntentionsConfigEntry
                {
                    Name = group.Key,
                    Sources = [.. group.Select(static intention => GetSource(intention, isLegacy: true))],
                },
                isLegacy: true)),
    ];

    /// <summary>Returns whether the intention has conditions that Consul 1.10 does not know.</summary>
    public static bool HasNewerConditions(Intention intention)
    {
        ArgumentNullException.ThrowIfNull(intention);
        return intention.Jwt is not null || (intention.Permissions ?? []).Any(static permission => permission.Jwt is not null)
            || HasNewerHeaderMatches(intention);
    }

    /// <summary>
    /// Returns the intention for an agent that drops unknown conditions, which could widen an allow rule or narrow a deny rule. An
    /// intention with such conditions becomes a deny; omitting it would hand its connections to a wildcard or to the default policy.
    /// </summary>
    /// <param name="knowsJwt">Whether the agent enforces JWT requirements.</param>
    public static Intention ForOlderAgents(Intention intention, bool knowsJwt = false) =>
        (knowsJwt ? HasNewerHeaderMatches(intention) : HasNewerConditions(intention))
            ? intention with { Action = SourceIntention.Deny, Permissions = null, Jwt = null } : intention;

    /// <summary>Returns whether the intention uses <c>Contains</c> or <c>IgnoreCase</c>.</summary>
    public static bool HasNewerHeaderMatches(Intention intention)
    {
        ArgumentNullException.ThrowIfNull(intention);
        return (intention.Permissions ?? []).Any(
            static permission => (permission.Http?.Header ?? []).Any(static header => header.Contains.Length > 0 || header.IgnoreCase));
    }

    private static Intention Flatten(ServiceIntentionsConfigEntry entry, SourceIntention source)
    {
        var intention = new Intention
        {
            Id = source.LegacyId,
            Description = source.Description,
            SourceNamespace = Intention.DefaultNamespace,
            SourceName = source.Name,
            SourcePeer = source.Peer,
            DestinationNamespace = Intention.DefaultNamespace,
            DestinationName = entry.Name,
            SourceType = source.Type,
            Action = source.Action,
            Permissions = source.Permissions,
            Jwt = entry.Jwt,
            Meta = source.LegacyId.Length > 0 ? source.LegacyMeta : entry.Meta,
            Precedence = source.Precedence,
            CreatedAt = source.LegacyCreateTime ?? default,
            UpdatedAt = source.LegacyUpdateTime ?? default,
            CreateIndex = entry.CreateIndex,
            ModifyIndex = entry.ModifyIndex,
        };
        return intention.Id.Length == 0 ? intention : intention with { Hash = ComputeHash(intention) };
    }

    /// <summary>Computes the hash that servers supporting only legacy intentions use to detect changes.</summary>
    private static byte[] ComputeHash(Intention intention)
    {
        var bytes = new ArrayBufferWriter<byte>();
        string[] texts =
        [
            intention.Id, intention.Description, intention.SourceNamespace, intention.SourceName, intention.DestinationNamespace,
            intention.DestinationName, intention.SourceType, intention.Action,
        ];
        foreach (string text in texts) Encoding.UTF8.GetBytes(text, bytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.GetSpan(sizeof(long)), intention.Precedence);
        bytes.Advance(sizeof(long));
        foreach ((string key, string value) in intention.Meta ?? SortedMap<string>.Empty)
        {
            Encoding.UTF8.GetBytes(key, bytes);
            Encoding.UTF8.GetBytes(value, bytes);
        }

        return Blake2b.Hash(bytes.WrittenSpan);
    }
}
