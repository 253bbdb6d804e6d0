using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>A certificate and its private key in PEM, for the listeners of API gateways.</summary>
[ConsulStruct]
public sealed record InlineCertificateConfigEntry : IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public string Certificate { get; init; } = "";

    public string PrivateKey { get; init; } = "";

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    string IConfigEntry.EntryKind => ConfigEntryKinds.InlineCertificate;

    public IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex) =>
        this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };
}

/// <summary>The paths of a certificate and its private key on a gateway's host. Servers never open them.</summary>
[ConsulStruct]
public sealed record FileSystemCertificateConfigEntry : IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Certificate { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string PrivateKey { get; init; } = "";

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    string IConfigEntry.EntryKind => ConfigEntryKinds.FileSystemCertificate;

    public IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex) =>
        this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };
}
