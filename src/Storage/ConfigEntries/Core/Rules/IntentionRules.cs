using System.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>
/// Normalizes and validates intentions. A legacy write identifies an intention by ID and is the only write allowed to set the <c>Legacy</c>
/// fields. Runs while the log is applied, so the result must be the same on all servers.
/// </summary>
internal static class IntentionRules
{
    /// <summary>Fills in derived fields and sorts the sources by descending precedence.</summary>
    public static ServiceIntentionsConfigEntry Normalize(ServiceIntentionsConfigEntry entry, bool isLegacy) => entry with
    {
        Kind = ConfigEntryKinds.ServiceIntentions,
        Sources =
        [
            .. (entry.Sources ?? []).Select(source => Normalize(source, entry.Name, isLegacy))
                .OrderByDescending(static source => source.Precedence),
        ],
    };

    /// <returns>The first error, or null.</returns>
    public static string? Check(ServiceIntentionsConfigEntry entry, bool isLegacy)
    {
        if (entry.Name.Length == 0) return ConfigEntryRules.NameRequired;
        if (CheckWildcard(entry.Name) is { } partial) return partial;
        if (isLegacy && entry.Meta is { Count: > 0 }) return "Meta must be omitted for legacy intention writes";
        if (!isLegacy && MetaRules.Check(entry.Meta) is { } meta) return meta;
        if (entry.Sources is not { Count: > 0 } sources) return "At least one source is required";
        if (JwtReferences.GetProviders(entry).Contains("")) return "JWT.Providers: Name is required";
        var seen = new HashSet<(string Peer, string Name)>();
        for (int i = 0; i < sources.Count; i++)
        {
            SourceIntention source = sources[i];
            string? error = CheckNames(source)
                ?? (isLegacy ? CheckLegacyFields(source) : CheckNoLegacyFields(source))
                ?? CheckAction(source, entry.Name == ConfigEntryKinds.Wildcard, isLegacy)
                ?? IntentionPermissionRules.Check(source.Permissions ?? []);
            if (error is not null) return $"Sources[{i}].{error}";
            if (!seen.Add((source.Peer, source.Name))) return $"Sources[{i}] defines {GoText.Quote(source.Name)} more than once";
        }

        return null;
    }

    /// <summary>Computes the precedence: an exact name outranks a wildcard, and the destination outweighs the source.</summary>
    public static int Precedence(string source, string destination) =>
        (destination == ConfigEntryKinds.Wildcard ? 6 : 9) - (source == ConfigEntryKinds.Wildcard ? 1 : 0);

    /// <summary>Rejects a name that contains a wildcard beside other characters.</summary>
    public static string? CheckWildcard(string name, string field = "Name") =>
        name != ConfigEntryKinds.Wildcard && name.Contains('*', StringComparison.Ordinal)
            ? $"{field}: wildcard character '*' cannot be used with partial values"
            : null;

    private static SourceIntention Normalize(SourceIntention source, string destination, bool isLegacy)
    {
        source = source with
        {
            Type = source.Type.Length == 0 ? SourceIntention.Consul : source.Type,
            Precedence = Precedence(source.Name, destination),
            Permissions = source.Permissions is { Count: > 0 } specified
                ? [.. specified.Select(IntentionPermissionRules.Normalize)]
                : source.Permissions,
        };
        if (isLegacy) return source with { LegacyMeta = source.LegacyMeta ?? SortedMap<string>.Empty };
        return source with
        {
            LegacyId = "",
            LegacyCreateTime = null,
            LegacyUpdateTime = null,
            // Keep non-empty metadata so that validation rejects it instead of silently dropping it.
            LegacyMeta = source.LegacyMeta is { Count: > 0 } meta ? meta : null,
        };
    }

    private static string? CheckNames(SourceIntention source)
    {
        if (source.Name.Length == 0) return ConfigEntryRules.NameRequired;
        if (CheckWildcard(source.Name) is { } partial) return partial;
        if (source.Peer.Contains('*', StringComparison.Ordinal)) return ConfigEntryRules.WildcardPeer;
        return Encoding.UTF8.GetByteCount(source.Description) > MetaRules.MaxValueLength
            ? $"Description exceeds maximum length {MetaRules.MaxValueLength}"
            : null;
    }

    private static string? CheckLegacyFields(SourceIntention source)
    {
        if (MetaRules.FindErrors(source.LegacyMeta) is [var error, ..]) return error;
        if (source.LegacyCreateTime is null) return "LegacyCreateTime must be set";
        if (source.LegacyUpdateTime is null) return "LegacyUpdateTime must be set";
        return source.LegacyId.Length == 0 ? "LegacyID must be set" : null;
    }

    private static string? CheckNoLegacyFields(SourceIntention source) => source switch
    {
        { LegacyMeta.Count: > 0 } => "LegacyMeta must be omitted",
        { LegacyCreateTime: not null } => "LegacyCreateTime must be omitted",
        { LegacyUpdateTime: not null } => "LegacyUpdateTime must be omitted",
        { LegacyId.Length: > 0 } => "LegacyID must be omitted",
        _ => null,
    };

    private static string? CheckAction(SourceIntention source, bool isForAll, bool isLegacy)
    {
        bool hasPermissions = source.Permissions is { Count: > 0 };
        if ((isLegacy || !hasPermissions) && !IntentionPermissionRules.IsAction(source.Action))
            return "Action must be set to 'allow' or 'deny'";
        if (hasPermissions && source.Action.Length > 0) return "Action must be omitted if Permissions are specified";
        if (hasPermissions && isForAll) return "Permissions cannot be specified on intentions with wildcarded destinations";
        return source.Type == SourceIntention.Consul ? null : "Type must be set to 'consul'";
    }
}
