using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Splits the requests for a service across services and subsets.</summary>
[ConsulStruct]
public sealed record ServiceSplitterConfigEntry : IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<ServiceSplit>? Splits { get; init; }

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    string IConfigEntry.EntryKind => ConfigEntryKinds.ServiceSplitter;

    public IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex) =>
        this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };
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
