using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A dialer's request for a stream secret. Its text omits the secret.</summary>
[ConsulStruct]
public sealed record SecretExchangeRequest : IDatacenterRequest
{
    [Field("PeeringID")]
    public string PeeringId { get; init; } = "";

    public string EstablishmentSecret { get; init; } = "";

    string IDatacenterRequest.Datacenter => "";

    string IDatacenterRequest.Token => "";

    public override string ToString() => $"secret exchange for peering {PeeringId}";
}

/// <summary>A server's request for its peering certificate.</summary>
[ConsulStruct]
public sealed record ServerSignRequest : IDatacenterRequest
{
    [Field("CSR")]
    public string Csr { get; init; } = "";

    /// <summary>The CSR's HMAC with a key that only servers can read; empty if the sender's state has no key yet.</summary>
    public string Proof { get; init; } = "";

    string IDatacenterRequest.Datacenter => "";

    string IDatacenterRequest.Token => "";
}
