using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>
/// A standalone intention, defining whether one service may call another. Used by the API and as the legacy storage format from before
/// intentions became config entries.
/// </summary>
[ConsulStruct]
public sealed record Intention
{
    /// <summary>The only namespace in this edition.</summary>
    public const string DefaultNamespace = "default";

    [Field(OmitEmpty = true)]
    public GoTime CreatedAt { get; init; }

    [Field(OmitEmpty = true)]
    public GoTime UpdatedAt { get; init; }

    /// <summary>Empty for intentions identified by source and destination names.</summary>
    [Field("ID", OmitEmpty = true)]
    public string Id { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Description { get; init; } = "";

    [Field("SourceNS")]
    public string SourceNamespace { get; init; } = "";

    public string SourceName { get; init; } = "";

    [Field("DestinationNS")]
    public string DestinationNamespace { get; init; } = "";

    public string DestinationName { get; init; } = "";

    /// <summary>If set, the source is a service of that cluster peer, and never matches a local service.</summary>
    [Field(OmitEmpty = true, Level = 1)]
    public string SourcePeer { get; init; } = "";

    public string SourceType { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Action { get; init; } = "";

    [Field(OmitEmpty = true, NotInFilter = true)]
    public IReadOnlyList<IntentionPermission>? Permissions { get; init; }

    /// <summary>The requirement of the intention's config entry.</summary>
    [Field("JWT", OmitEmpty = true, Level = 1, NotInFilter = true)]
    public IntentionJwtRequirement? Jwt { get; init => field = OptionalBlock.OrNull(value); }

    /// <summary>Unused, like <c>DefaultPort</c>, but may be set in old records.</summary>
    [Field(OmitEmptyInMsgPack = true, OmitEmpty = true, NotInFilter = true)]
    public string DefaultAddr { get; init; } = "";

    [Field(OmitEmptyInMsgPack = true, OmitEmpty = true, NotInFilter = true)]
    public long DefaultPort { get; init; }

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public long Precedence { get; init; }

    [Field(OmitEmpty = true)]
    public byte[]? Hash { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    /// <summary>Formats the intention as it appears in error messages.</summary>
    public override string ToString()
    {
        string id = Id.Length == 0 ? "" : $"ID: {Id}, ";
        string detail = Permissions is { Count: > 0 } ? $"Permissions: {Permissions.Count}" : $"Action: {Action.ToUpperInvariant()}";
        return $"{SourceNamespace}/{SourceName} => {DestinationNamespace}/{DestinationName} ({id}Precedence: {Precedence}, {detail})";
    }
}
