using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>An intention write, either as a config entry mutation or as a legacy intention record.</summary>
[ConsulStruct]
public sealed record IntentionRequest : OrderedWrite, IIdentifiedWrite, ICommandRequest
{
    public const string Create = "create";
    public const string Update = "update";
    public const string Delete = "delete";

    /// <summary>Deletes all legacy intentions.</summary>
    public const string DeleteAll = "delete-all";
    public const string Upsert = "upsert";

    public string Datacenter { get; init; } = "";

    public string Op { get; init; } = "";

    /// <summary>The legacy form of the write.</summary>
    public Intention? Intention { get; init; }

    /// <summary>The config entry form of the write.</summary>
    public IntentionMutation? Mutation { get; init; }

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>A change to one source of a service's intentions.</summary>
/// <param name="Id">The intention ID; empty when the intention is identified by source and destination names.</param>
[ConsulStruct]
public sealed record IntentionMutation(
    [property: Field("ID")] string Id, ServiceName Destination, ServiceName Source, SourceIntention? Value);

[ConsulStruct]
public sealed record ServiceName(string Name)
{
    public static readonly ServiceName None = new("");
}

/// <summary>A change to the Connect CA, proposed by the leader.</summary>
[ConsulStruct]
public sealed record CARequest : IDatacenterRequest, ICommandRequest
{
    public const string SetRoots = "set-roots";
    public const string SetConfig = "set-config";
    public const string SetRootsAndConfig = "set-roots-config";
    public const string SetProviderState = "set-provider-state";
    public const string DeleteProviderState = "delete-provider-state";
    public const string IncrementSerial = "increment-provider-serial";

    public string Op { get; init; } = "";

    public string Datacenter { get; init; } = "";

    /// <summary>Check-and-set index: the roots are replaced only if their current index matches.</summary>
    public ulong Index { get; init; }

    public IReadOnlyList<CARoot>? Roots { get; init; }

    [Field("Config")]
    public CAConfiguration? Configuration { get; init; }

    public CAConsulProviderState? ProviderState { get; init; }

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>Written by the leader for each leaf certificate it signs; the entry's Raft index becomes the certificate's index.</summary>
[ConsulStruct]
public sealed record CALeafRequest : ICommandRequest
{
    public const string IncrementIndex = "increment-index";

    public string Op { get; init; } = "";

    public string Datacenter { get; init; } = "";

    public string Token { get; init; } = "";
}

/// <summary>The only part of a <see cref="CALeafRequest"/> that the state machine decodes.</summary>
[ConsulStruct]
internal sealed record CALeafOperation(string Op);
