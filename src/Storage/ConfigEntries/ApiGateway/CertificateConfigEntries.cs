using Consul.Fast.Net.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>A certificate and its private key in PEM, for the listeners of API gateways.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.InlineCertificate, Level = 1, ConsulVersion = "1.15.0")]
public sealed partial record InlineCertificateConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public string Certificate { get; init; } = "";

    /// <summary>Responses have it only if the token has <c>mesh:write</c>.</summary>
    [Field(OmitEmpty = true)]
    public string PrivateKey { get; init; } = "";

    IConfigEntry IConfigEntry.Normalize() =>
        this with { Certificate = PemText.Normalize(Certificate), PrivateKey = PemText.Normalize(PrivateKey) };

    string? IConfigEntry.Check() => InlineCertificateRules.Check(this);
}

/// <summary>The paths of a certificate and its private key on a gateway's host. Servers never open them.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.FileSystemCertificate, Level = 1, ConsulVersion = "1.19.0")]
public sealed partial record FileSystemCertificateConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Certificate { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string PrivateKey { get; init; } = "";

    IConfigEntry IConfigEntry.Normalize() => this;

    string? IConfigEntry.Check() => null;
}
