using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>What a client agent gets that came without a certificate.</summary>
[ConsulStruct]
public sealed record SignedResponse
{
    public IssuedCert IssuedCert { get; init; } = new();

    [Field("ConnectCARoots")]
    public IndexedCARoots ConnectCaRoots { get; init; } = IndexedCARoots.None;

    /// <summary>The authorities of the servers' own certificates.</summary>
    [Field("ManualCARoots")]
    public IReadOnlyList<string>? ManualCaRoots { get; init; }

    /// <summary>Always empty.</summary>
    public string GossipKey { get; init; } = "";

    /// <summary>Clients have to check the names of servers.</summary>
    public bool VerifyServerHostname { get; init; }
}
