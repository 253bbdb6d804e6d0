using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The roots that the mesh trusts.</summary>
/// <param name="ActiveRootId">Of the one that certificates are signed under; empty before there is one.</param>
/// <param name="TrustDomain">Part of every name in the mesh.</param>
[ConsulStruct(IsReply = true)]
public sealed record IndexedCARoots(
    [property: Field("ActiveRootID")] string ActiveRootId, string TrustDomain, IReadOnlyList<CARoot> Roots)
{
    public static readonly IndexedCARoots None = new("", "", []);

    /// <summary>The root that certificates are signed under; null before there is one.</summary>
    public CARoot? FindActive() => Roots.FirstOrDefault(root => root.Active && root.Id == ActiveRootId);
}

/// <summary>A request for a certificate, in PEM.</summary>
[ConsulStruct]
public sealed record CASignRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    [Field("CSR")]
    public string Csr { get; init; } = "";

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>A certificate of a service or of an agent.</summary>
[ConsulStruct(Lenient = true, EnterpriseMeta = 10, RaftIndex = 11)]
public sealed record IssuedCert
{
    /// <summary>In hex.</summary>
    [Field(Number = 1)]
    public string SerialNumber { get; init; } = "";

    /// <summary>With the certificates between it and the root behind it.</summary>
    [Field("CertPEM", Number = 2)]
    public string CertPem { get; init; } = "";

    /// <summary>Known to the agent alone that asked for the certificate.</summary>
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
