using Consul.Fast.Storage.ConfigEntries.Core;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Where a Consul version applies a command differently. Only the import of Consul's log uses these rules. The default value is for
/// every other log, whose entries must always have the same result.
/// </summary>
/// <param name="AllowsGetOrEmpty">A transaction may use <c>get-or-empty</c> at any state level.</param>
/// <param name="IgnoresNodeNameCase">A node whose name changes only its case retains its services, checks and sessions.</param>
/// <param name="HasConsulSessionChecks">
/// A session may be tied to any critical check of the type <c>session</c>, and such a check fails when any session with its name ends.
/// </param>
/// <param name="ReusesLastVirtualIp">Of several released virtual IPs, only the last is reused.</param>
internal readonly record struct ReplayRules(
    bool AllowsGetOrEmpty, bool IgnoresNodeNameCase, bool HasConsulSessionChecks, bool ReusesLastVirtualIp)
{
    /// <summary>A transaction continues if a node's or check's <c>cas</c> has the right index, but cannot be written.</summary>
    public bool IgnoresCasErrors { get; init; }

    /// <summary>A transaction continues if a service cannot be written.</summary>
    public bool IgnoresServiceErrors { get; init; }

    /// <summary>The leader logs a transaction with a misspelled verb, and the state machine rejects it.</summary>
    public bool LogsUnknownVerbs { get; init; }

    /// <summary>Legacy ACL commands, which an earlier version has logged, have no effect.</summary>
    public bool SkipsLegacyAcls { get; init; }

    /// <summary>A token replaces the token with its accessor ID, and may take over another token's secret.</summary>
    public bool FindsTokensByAccessor { get; init; }

    /// <summary>The built-in rules of the global-management policy are not this binary's.</summary>
    public bool HasOtherManagementRules { get; init; }

    /// <summary>An intention that is written or deleted by name matches the first source with that name, even a cluster peer's.</summary>
    public bool MatchesSourcesOfPeers { get; init; }

    /// <summary>A command with CA roots and a configuration sets the configuration even if the index of the roots is stale.</summary>
    public bool IgnoresStaleRoots { get; init; }

    /// <summary>A peering that is being deleted can still be terminated, which ends its deletion.</summary>
    public bool TerminatesDeletedPeerings { get; init; }

    /// <summary>Validates config entries in place of <see cref="ConfigEntryGraph"/>; null in every other log.</summary>
    public ConsulEntryRules? Entries { get; init; }

    /// <summary>Returns the rules for one replay.</summary>
    /// <param name="version">Null for the latest.</param>
    public static ReplayRules ForConsul(Version? version)
    {
        bool IsAtLeast(int minor, int patch) => version is null || version >= new Version(1, minor, patch);
        return new(IsAtLeast(14, 0), IsAtLeast(11, 4), IsAtLeast(21, 0), ReusesLastVirtualIp: true)
        {
            IgnoresCasErrors = true,
            IgnoresServiceErrors = !IsAtLeast(8, 0),
            LogsUnknownVerbs = !IsAtLeast(19, 2),
            // Such a command proves that a log without a version is from an earlier Consul.
            SkipsLegacyAcls = version is not null && IsAtLeast(11, 0),
            FindsTokensByAccessor = IsAtLeast(15, 0),
            HasOtherManagementRules = IsAtLeast(11, 0),
            MatchesSourcesOfPeers = true,
            IgnoresStaleRoots = IsAtLeast(12, 0),
            TerminatesDeletedPeerings = true,
            Entries = new() { ChecksExports = IsAtLeast(13, 0), ExportsFailover = IsAtLeast(16, 0), RetainsProviders = IsAtLeast(16, 1) },
        };
    }
}
