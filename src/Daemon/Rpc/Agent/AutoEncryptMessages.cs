using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The auto-encrypt reply to a client agent that has no certificate.</summary>
[ConsulStruct]
public sealed record SignedResponse
{
    public IssuedCert IssuedCert { get; init; } = new();

    [Field("ConnectCARoots")]
    public IndexedCARoots ConnectCaRoots { get; init; } = IndexedCARoots.None;

    /// <summary>The CA certificates that verify the servers' own certificates.</summary>
    [Field("ManualCARoots")]
    public IReadOnlyList<string>? ManualCaRoots { get; init; }

    /// <summary>Always empty.</summary>
    public string GossipKey { get; init; } = "";

    /// <summary>Whether clients must verify server host names.</summary>
    public bool VerifyServerHostname { get; init; }
}
