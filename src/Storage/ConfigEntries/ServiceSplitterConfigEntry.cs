using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Splits the requests for a service across services and subsets.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.ServiceSplitter)]
public sealed partial record ServiceSplitterConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<ServiceSplit>? Splits { get; init; }

    IConfigEntry IConfigEntry.Normalize() => ServiceSplitterRules.Normalize(this);

    string? IConfigEntry.Check() => ServiceSplitterRules.Check(this);
}

/// <param name="Weight">Percent.</param>
/// <param name="Service">Empty for the splitter's own service.</param>
[ConsulStruct]
public sealed record ServiceSplit(
    float Weight,
    [property: Field(OmitEmpty = true)] string Service,
    [property: Field(OmitEmpty = true)] string ServiceSubset,
    [property: Field(OmitEmpty = true)] string Namespace)
{
    /// <summary>May be empty, because Terraform's provider needs to read back the empty blocks that it writes.</summary>
    [Field(OmitEmpty = true, Level = 1)]
    public HttpHeaderModifiers? RequestHeaders { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public HttpHeaderModifiers? ResponseHeaders { get; init; }
}
