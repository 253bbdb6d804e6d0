using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The intentions for one destination service, with sources sorted by precedence, highest first.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.ServiceIntentions)]
public sealed partial record ServiceIntentionsConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    /// <summary>The destination service, or <see cref="ConfigEntryKinds.Wildcard"/>.</summary>
    public string Name { get; init; } = "";

    public IReadOnlyList<SourceIntention>? Sources { get; init; }

    /// <summary>Applies to every source.</summary>
    [Field("JWT", OmitEmpty = true, Level = 1)]
    public IntentionJwtRequirement? Jwt { get; init => field = OptionalBlock.OrNull(value); }

    IConfigEntry IConfigEntry.Normalize() => IntentionRules.Normalize(this, isLegacy: false);

    string? IConfigEntry.Check() => IntentionRules.Check(this, isLegacy: false);
}

/// <summary>The permissions of one source service. The <c>Legacy</c> fields are set for intentions written by ID.</summary>
[ConsulStruct]
public sealed record SourceIntention
{
    public const string Consul = "consul";
    public const string Allow = "allow";
    public const string Deny = "deny";

    /// <summary>A service, or <see cref="ConfigEntryKinds.Wildcard"/>.</summary>
    public string Name { get; init; } = "";

    /// <summary>If set, the source is a service of that cluster peer, and never matches a local service.</summary>
    [Field(OmitEmpty = true, Level = 1)]
    public string Peer { get; init; } = "";

    /// <summary>Empty if the source has L7 permissions.</summary>
    [Field(OmitEmpty = true, GoType = "structs.IntentionAction")]
    public string Action { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<IntentionPermission>? Permissions { get; init; }

    public long Precedence { get; init; }

    [Field("LegacyID", OmitEmpty = true)]
    public string LegacyId { get; init; } = "";

    [Field(GoType = "structs.IntentionSourceType")]
    public string Type { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Description { get; init; } = "";

    [Field(OmitEmpty = true)]
    public SortedMap<string>? LegacyMeta { get; init; }

    [Field(OmitEmpty = true)]
    public GoTime? LegacyCreateTime { get; init; }

    [Field(OmitEmpty = true)]
    public GoTime? LegacyUpdateTime { get; init; }
}

[ConsulStruct]
public sealed record IntentionPermission(
    [property: Field(GoType = "structs.IntentionAction")] string Action,
    [property: Field("HTTP", OmitEmpty = true)] IntentionHttpPermission? Http)
{
    [Field("JWT", OmitEmpty = true, Level = 1)]
    public IntentionJwtRequirement? Jwt { get; init => field = OptionalBlock.OrNull(value); }
}

[ConsulStruct("IntentionHTTPPermission")]
public sealed record IntentionHttpPermission
{
    [Field(OmitEmpty = true)]
    public string PathExact { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string PathPrefix { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string PathRegex { get; init; } = "";

    /// <summary>Header matchers, in the same format as in service-router routes.</summary>
    [Field(OmitEmpty = true)]
    public IReadOnlyList<HttpHeaderMatch>? Header { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Methods { get; init; }
}

/// <summary>Requires a JSON Web Token from one of the providers.</summary>
[ConsulStruct("IntentionJWTRequirement")]
public sealed record IntentionJwtRequirement : IOptionalBlock
{
    [Field(OmitEmpty = true)]
    public IReadOnlyList<IntentionJwtProvider>? Providers { get; init => field = OptionalBlock.OrNull(value); }

    bool IOptionalBlock.IsEmpty => Providers is null;
}

[ConsulStruct("IntentionJWTProvider")]
public sealed record IntentionJwtProvider
{
    /// <summary>The name of a <c>jwt-provider</c> config entry.</summary>
    [Field(OmitEmpty = true)]
    public string Name { get; init; } = "";

    [Field(OmitEmpty = true, Aliases = ["verify_claims"])]
    public IReadOnlyList<IntentionJwtClaim>? VerifyClaims { get; init => field = OptionalBlock.OrNull(value); }
}

[ConsulStruct("IntentionJWTClaimVerification")]
public sealed record IntentionJwtClaim
{
    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Path { get; init; }

    [Field(OmitEmpty = true)]
    public string Value { get; init; } = "";
}
