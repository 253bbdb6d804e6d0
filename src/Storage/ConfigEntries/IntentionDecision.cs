using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Whether one service may call another, and why. Has no side effects.</summary>
[ConsulStruct("IntentionDecisionSummary")]
public sealed record IntentionDecision
{
    private const string ExternalSourceKey = "external-source";

    public bool Allowed { get; init; }

    /// <summary>The intention has L7 permissions, so the decision is made per request.</summary>
    public bool HasPermissions { get; init; }

    /// <summary>The external system that created the intention; empty if unspecified.</summary>
    public string ExternalSource { get; init; } = "";

    /// <summary>The intention names both services exactly, without wildcards.</summary>
    public bool HasExact { get; init; }

    /// <summary>Whether connections that match no intention are allowed.</summary>
    public bool DefaultAllow { get; init; }

    /// <summary>Returns the first intention that matches both the source and the destination, or null if none does.</summary>
    /// <param name="intentions">Sorted by precedence, highest first.</param>
    /// <param name="source">Null if all the intentions are known to match the source. The same applies to the destination.</param>
    public static Intention? Find(IReadOnlyList<Intention> intentions, string? source, string? destination)
    {
        ArgumentNullException.ThrowIfNull(intentions);
        foreach (Intention intention in intentions)
        {
            if (intention.SourcePeer.Length > 0) continue;
            if (Covers(intention.SourceName, source) && Covers(intention.DestinationName, destination)) return intention;
        }

        return null;
    }

    /// <param name="found">The matching intention, if any.</param>
    /// <param name="defaultAllow">Whether connections are allowed when no intention matches.</param>
    /// <param name="permissionsAllow">Whether an intention with L7 permissions is treated as allowing the connection.</param>
    public static IntentionDecision From(Intention? found, bool defaultAllow, bool permissionsAllow = false)
    {
        if (found is null) return new IntentionDecision { Allowed = defaultAllow, DefaultAllow = defaultAllow };
        bool hasPermissions = IsPerRequest(found);
        return new IntentionDecision
        {
            Allowed = hasPermissions ? permissionsAllow : found.Action == SourceIntention.Allow,
            HasPermissions = hasPermissions,
            ExternalSource = found.Meta?.TryGetValue(ExternalSourceKey, out string system) == true ? system : "",
            HasExact = found.SourceName != ConfigEntryKinds.Wildcard && found.DestinationName != ConfigEntryKinds.Wildcard,
            DefaultAllow = defaultAllow,
        };
    }

    /// <summary>Returns whether the intention depends on each HTTP request, because it has permissions or requires a JWT.</summary>
    public static bool IsPerRequest(Intention intention) =>
        intention is { Permissions.Count: > 0 } or { Jwt: not null, Action: SourceIntention.Allow };

    private static bool Covers(string name, string? service) => service is null || name == ConfigEntryKinds.Wildcard || name == service;
}
