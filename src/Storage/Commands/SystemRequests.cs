using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>A change to a datacenter's federation state (its gateways), proposed by the leader of the primary datacenter.</summary>
[ConsulStruct]
public sealed record FederationStateRequest : IDatacenterRequest, ICommandRequest
{
    public const string Upsert = "upsert";
    public const string Delete = "delete";

    public string Datacenter { get; init; } = "";

    public string Op { get; init; } = "";

    public FederationState? State { get; init; }

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>A change to a system metadata entry, proposed by the leader.</summary>
[ConsulStruct]
public sealed record SystemMetadataRequest : ILeveled, ICommandRequest
{
    public const string Upsert = "upsert";
    public const string Delete = "delete";

    public string Datacenter { get; init; } = "";

    public string Op { get; init; } = "";

    public SystemMetadataEntry? Entry { get; init; }

    public string Token { get; init; } = "";

    StateFeature? ILeveled.RequiredFeature =>
        Entry?.Key is SystemMetadataEntry.VirtualIps or SystemMetadataEntry.GatewayVirtualIps ? ServiceVirtualIp.Feature : null;
}

/// <summary>A command that changes nothing and has no body, for an envelope that only retains a reply.</summary>
public sealed record NoOpRequest : ICommandRequest;
