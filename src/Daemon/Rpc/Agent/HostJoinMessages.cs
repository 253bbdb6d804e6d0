using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Requests what a host with a join token needs. A host sends it again to refresh its credentials.</summary>
[ConsulStruct]
public sealed record HostJoinRequest : IDatacenterRequest
{
    /// <summary>Empty to request only a client certificate without a host's name, for which nothing is stored.</summary>
    public string Node { get; init; } = "";

    /// <summary>The IP address that the host claims.</summary>
    public string Address { get; init; } = "";

    /// <summary>A server is authorized by <see cref="Proof"/> alone, and receives no certificate.</summary>
    public bool IsServer { get; init; }

    /// <summary>The secret ID in a client token. A client that still has its host token does not need it.</summary>
    public string JoinSecret { get; init; } = "";

    /// <summary>The secret ID of the host's current token; empty if it has none.</summary>
    public string HostSecret { get; init; } = "";

    /// <summary>
    /// The secret ID for a new host token, if one is needed. The host has stored it, so that retries create one token. It differs from
    /// <see cref="HostSecret"/>, which may have been deleted because it has leaked.
    /// </summary>
    public string NewSecret { get; init; } = "";

    /// <summary>A DER-encoded SubjectPublicKeyInfo, for a client's certificate.</summary>
    public byte[]? NewKey { get; init; }

    /// <summary>The host's current certificate and its intermediates, in PEM; empty if it has none.</summary>
    public string Certificate { get; init; } = "";

    /// <summary>The current key's signature of <see cref="NewSecret"/>.</summary>
    public byte[]? Proof { get; init; }

    string IDatacenterRequest.Datacenter => "";

    string IDatacenterRequest.Token => JoinSecret.Length > 0 ? JoinSecret : HostSecret;
}

/// <summary>A request without a node receives only <see cref="Certificate"/>.</summary>
[ConsulStruct]
public sealed record HostJoinReply
{
    /// <summary>The new certificate and its intermediates, in PEM.</summary>
    public string Certificate { get; init; } = "";

    /// <summary>Whether the host token has the request's <c>NewSecret</c> instead of its <c>HostSecret</c>.</summary>
    public bool UsesNewSecret { get; init; }

    public string DnsSecret { get; init; } = "";

    /// <summary>In Base64, the primary key first.</summary>
    public IReadOnlyList<string>? GossipKeys { get; init; }

    public string PrimaryDatacenter { get; init; } = "";

    public string ApiVersion { get; init; } = "";
}
