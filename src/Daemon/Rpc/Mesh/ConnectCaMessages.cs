using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The trusted Connect CA roots.</summary>
/// <param name="ActiveRootId">The ID of the active root; empty until there is one.</param>
/// <param name="TrustDomain">The trust domain, which is part of every SPIFFE ID in the mesh.</param>
[ConsulStruct(IsReply = true)]
public sealed record IndexedCARoots(
    [property: Field("ActiveRootID")] string ActiveRootId, string TrustDomain, IReadOnlyList<CARoot> Roots)
{
    public static readonly IndexedCARoots None = new("", "", []);

    /// <summary>Returns the active root, or null if there is none yet.</summary>
    public CARoot? FindActive() => Roots.FirstOrDefault(root => root.Active && root.Id == ActiveRootId);
}

/// <summary>A request to sign a PEM-encoded CSR.</summary>
[ConsulStruct]
public sealed record CASignRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    [Field("CSR")]
    public string Csr { get; init; } = "";

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>A certificate issued to a service or an agent.</summary>
[ConsulStruct(Lenient = true, EnterpriseMeta = 10, RaftIndex = 11)]
public sealed record IssuedCert
{
    /// <summary>The serial number, in hex.</summary>
    [Field(Number = 1)]
    public string SerialNumber { get; init; } = "";

    /// <summary>The leaf certificate, followed by any intermediates.</summary>
    [Field("CertPEM", Number = 2)]
    public string CertPem { get; init; } = "";

    /// <summary>Known only to the agent that requested the certificate.</summary>
    [Field("PrivateKeyPEM", OmitEmpty = true, Number = 3)]
    public string PrivateKeyPem { get; init; } = "";

    [Field(OmitEmpty = true, Number = 4)]
    public string Service { get; init; } = "";

    [Field("ServiceURI", OmitEmpty = true, Number = 5)]
    public string ServiceUri { get; init; } = "";

    [Field(OmitEmpty = true, Number = 6)]
    public string Agent { get; init; } = "";

    [Field("AgentURI", OmitEmpty = true, Number = 7)]
    public string AgentUri { get; init; } = "";

    [Field(Number = 8)]
    public GoTime ValidAfter { get; init; }

    [Field(Number = 9)]
    public GoTime ValidBefore { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}
