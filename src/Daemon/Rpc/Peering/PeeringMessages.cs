using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Selects a peering, or its trust bundle.</summary>
[ConsulStruct]
public sealed class PeeringReadRequest : QueryRequest
{
    public string Name { get; set; } = "";
}

/// <summary>Creates a peering that waits to be dialed, or replaces its token.</summary>
[ConsulStruct]
public sealed record PeeringGenerateTokenRequest : IDatacenterRequest
{
    /// <summary>The local name of the peering.</summary>
    [Field(Number = 1)]
    public string PeerName { get; init; } = "";

    /// <summary>Empty or <c>default</c>.</summary>
    [Field(Number = 2, OmitEmpty = true)]
    public string Partition { get; init; } = "";

    /// <summary>Ignored if the peering exists.</summary>
    [Field(Number = 5, OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    /// <summary>If set, the peer dials only these <c>host:port</c> addresses, such as those of a load balancer.</summary>
    [Field(Number = 6, OmitEmpty = true)]
    public IReadOnlyList<string>? ServerExternalAddresses { get; init; }

    [Field(NotInJson = true)]
    public string Token { get; init; } = "";

    string IDatacenterRequest.Datacenter => "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>A new peering token.</summary>
[ConsulStruct]
public sealed record PeeringGenerateTokenResponse([property: Field(Number = 1)] string PeeringToken);

/// <summary>Creates a peering that dials the cluster which generated the token.</summary>
[ConsulStruct]
public sealed record PeeringEstablishRequest : IDatacenterRequest
{
    /// <summary>The local name of the peering.</summary>
    [Field(Number = 1)]
    public string PeerName { get; init; } = "";

    /// <summary>The token that the peer generated.</summary>
    [Field(Number = 2)]
    public string PeeringToken { get; init; } = "";

    /// <summary>Empty or <c>default</c>.</summary>
    [Field(Number = 3, OmitEmpty = true)]
    public string Partition { get; init; } = "";

    [Field(Number = 4, OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    [Field(NotInJson = true)]
    public string Token { get; init; } = "";

    string IDatacenterRequest.Datacenter => "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>The leader's reply to a request that has created a peering.</summary>
/// <param name="PeeringToken">Empty for a dialer.</param>
/// <param name="Warning">Why the request was probably a mistake; usually empty.</param>
[ConsulStruct]
public sealed record PeeringCreation(string PeeringToken, string Warning);

/// <summary>Names the peering that a write deletes or resumes.</summary>
[ConsulStruct]
public sealed record PeeringNameRequest(string Name, string Token) : IDatacenterRequest
{
    string IDatacenterRequest.Datacenter => "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}
