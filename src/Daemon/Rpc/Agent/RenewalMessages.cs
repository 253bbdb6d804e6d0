using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Requests a server's CA history.</summary>
/// <param name="Version">The version that the client has.</param>
[ConsulStruct]
public sealed record CaHistoryRequest(int Version);

/// <summary>Requests a certificate with the names of the client's current one.</summary>
/// <param name="Certificate">The current certificate and its intermediates, in PEM.</param>
/// <param name="NewKey">A DER-encoded SubjectPublicKeyInfo.</param>
/// <param name="Proof">The current key's signature of the new key.</param>
[ConsulStruct]
public sealed record RenewalRequest(string Node, string Token, string Certificate, byte[] NewKey, byte[] Proof) : IDatacenterRequest
{
    string IDatacenterRequest.Datacenter => "";
}
