using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The intentions for one destination service, with sources sorted by precedence, highest first.</summary>
[ConsulStruct]
public sealed record ServiceIntentionsConfigEntry : IConfigEntry
{
    public string Kind { get; init; } = "";

    /// <summary>The destination service, or <see cref="ConfigEntryKinds.Wildcard"/>.</summary>
    public string Name { get; init; } = "";

    public IReadOnlyList<SourceIntention>? Sources { get; init; }

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    string IConfigEntry.EntryKind => ConfigEntryKinds.ServiceIntentions;

    public IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex) =>
        this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };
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
    [property: Field("HTTP", OmitEmpty = true)] IntentionHttpPermission? Http);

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
