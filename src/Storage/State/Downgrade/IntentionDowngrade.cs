using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>
/// Rewrites intentions that have unknown fields, so that they allow no request that the original denies. Every unknown field is assumed to
/// restrict: an allow rule that has one is removed, and a deny rule that has one is widened.
/// </summary>
/// <param name="report">Receives each change, with the unknown fields that caused it.</param>
internal sealed class IntentionDowngrade(Action<string, IEnumerable<string>> report)
{
    private const string Jwt = "JWT";

    private static readonly IntentionHttpPermission s_allRequests = new() { PathPrefix = "/" };

    /// <param name="entryFields">The unknown fields of the entry itself, except harmless ones. They apply to every caller.</param>
    /// <returns>Null if no source remains.</returns>
    public ServiceIntentionsConfigEntry? Apply(ServiceIntentionsConfigEntry entry, UnknownFields unknown, IReadOnlyList<string> entryFields)
    {
        List<SourceIntention> sources =
            [.. (entry.Sources ?? []).Select((source, i) => Apply(source, unknown["Sources"][i])).OfType<SourceIntention>()];
        if (entryFields.Count > 0)
        {
            report("all callers are now denied", entryFields);
            sources = [.. sources.Select(Deny), DenyOthers(entry.Name)];
            entry = entry with { Jwt = null };
        }

        // Sources that differed only in an unknown field now have the same name, and the deny rule among them wins.
        SourceIntention[] distinct =
        [
            .. sources.GroupBy(static source => (source.Name, source.Peer))
                .Select(static same => same.FirstOrDefault(static source => source.Action == SourceIntention.Deny) ?? same.First()),
        ];
        return distinct.Length == 0 ? null : entry with { Sources = distinct };
    }

    private SourceIntention? Apply(SourceIntention source, UnknownFields unknown)
    {
        if (!unknown.Any) return source;
        string name = $"source {GoText.Quote(source.Name)}";
        // Such a source never matches a local service, so removing it changes no decision, whatever its action is.
        if (unknown.Names.Any(static field => field is "Peer" or "Partition" or "Namespace"))
        {
            report($"removed {name}, which is not a local service", unknown.Names);
            return null;
        }

        IntentionPermission[] permissions =
            [.. (source.Permissions ?? []).Select((rule, i) => Apply(rule, unknown["Permissions"][i])).OfType<IntentionPermission>()];
        if (unknown.Names.Count == 0 && permissions.Length > 0)
        {
            report($"{name} now allows fewer requests", unknown.AllNames);
            return source with { Permissions = permissions };
        }

        // Removing the source would hand its requests to a wildcard intention or to the default policy.
        report($"{name} is now denied", unknown.AllNames);
        return Deny(source);
    }

    private static IntentionPermission? Apply(IntentionPermission permission, UnknownFields unknown)
    {
        if (!unknown.Any) return permission;
        // A request that matches but fails a JWT requirement is denied; it does not reach the later permissions.
        if (permission.Action == SourceIntention.Allow && permission.Jwt is null && unknown.Names.Count == 0) return null;
        bool keepsMatch = unknown.Names.All(static field => field == Jwt);
        return new IntentionPermission(SourceIntention.Deny, keepsMatch ? Widen(permission.Http, unknown["HTTP"]) : s_allRequests);
    }

    /// <summary>Returns a match that covers every request that the original matches.</summary>
    private static IntentionHttpPermission Widen(IntentionHttpPermission? match, UnknownFields unknown)
    {
        if (match is null || unknown.Names.Count > 0) return s_allRequests;
        HttpHeaderMatch[] headers = [.. (match.Header ?? []).Where((_, i) => !unknown["Header"][i].Any)];
        match = match with { Header = headers.Length == 0 ? null : headers };
        bool isEmpty = match is { PathExact: "", PathPrefix: "", PathRegex: "", Header: null, Methods: null or [] };
        return isEmpty ? s_allRequests : match;
    }

    private static SourceIntention Deny(SourceIntention source) => source with { Action = SourceIntention.Deny, Permissions = null };

    private static SourceIntention DenyOthers(string destination) => new()
    {
        Name = ConfigEntryKinds.Wildcard,
        Action = SourceIntention.Deny,
        Type = SourceIntention.Consul,
        Precedence = IntentionRules.Precedence(ConfigEntryKinds.Wildcard, destination),
    };
}
