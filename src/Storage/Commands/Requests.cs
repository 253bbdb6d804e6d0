using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>Catalog.Register: a node, and optionally a service and checks on it.</summary>
[ConsulStruct]
public sealed record RegisterRequest : OrderedWrite, IIdentifiedWrite, IKeyWrite, ICommandRequest
{
    public string Datacenter { get; init; } = "";

    [Field("ID")]
    public string Id { get; init; } = "";

    public string Node { get; init; } = "";

    public string Address { get; init; } = "";

    public SortedMap<string>? TaggedAddresses { get; init; }

    public SortedMap<string>? NodeMeta { get; init; }

    [Field(Level = 1, Describes = true, Feature = Locality.Feature)]
    public Locality? Locality { get; init => field = Locality.NullIfEmpty(value); }

    /// <summary>The cluster peer that the rows are imported from. Only the leader's peering streams may set it.</summary>
    [Field(OmitEmpty = true, Level = ClusterPeering.Level, Feature = ClusterPeering.FeatureName)]
    public string PeerName { get; init; } = "";

    public NodeService? Service { get; init; }

    public HealthCheck? Check { get; init; }

    public IReadOnlyList<HealthCheck>? Checks { get; init; }

    public bool SkipNodeUpdate { get; init; }

    /// <summary>Set by the node's own agent if it has no locality any more. The leader clears it before the Raft log.</summary>
    [Field(OmitEmptyInMsgPack = true, NotInJson = true)]
    public bool RemovesLocality { get; init; }

    /// <summary>Tells a registration through the HTTP API from an agent's sync. The leader clears it before the Raft log.</summary>
    [Field(OmitEmptyInMsgPack = true, NotInJson = true)]
    public bool HasEscapeHatchFromApi { get; init; }

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    /// <summary>Whether the request or one of its rows names a cluster peer.</summary>
    public bool NamesPeer => PeerName.Length > 0 || Service is { PeerName.Length: > 0 } || Check is { PeerName.Length: > 0 }
        || (Checks?.Any(static check => check is { PeerName.Length: > 0 }) ?? false);

    /// <summary>Zero in the log; the node's indexes in snapshots.</summary>
    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>Catalog.Deregister: a service, a check, or (with neither) the whole node.</summary>
[ConsulStruct]
public sealed record DeregisterRequest : OrderedWrite, IIdentifiedWrite, IKeyWrite, ICommandRequest
{
    public string Datacenter { get; init; } = "";

    public string Node { get; init; } = "";

    [Field("ServiceID")]
    public string ServiceId { get; init; } = "";

    [Field("CheckID")]
    public string CheckId { get; init; } = "";

    /// <summary>The cluster peer that the row is imported from. Only the leader's peering streams may set it.</summary>
    [Field(Level = ClusterPeering.Level, Feature = ClusterPeering.FeatureName)]
    public string PeerName { get; init; } = "";

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>KVS.Apply.</summary>
[ConsulStruct]
public sealed record KvsRequest : IIdentifiedWrite, IKeyWrite, ICommandRequest
{
    [Field(Recurs = true)]
    public string Datacenter { get; init; } = "";

    /// <summary>One of <see cref="KvsOp"/>.</summary>
    [Field(Recurs = true)]
    public string Op { get; init; } = "";

    public required DirEntry DirEnt { get; init; }

    [Field(Recurs = true)]
    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

public static class KvsOp
{
    public const string Set = "set";
    public const string Delete = "delete";
    public const string DeleteCas = "delete-cas";
    public const string DeleteTree = "delete-tree";
    public const string Cas = "cas";
    public const string Lock = "lock";
    public const string Unlock = "unlock";
    public const string Get = "get";
    public const string GetTree = "get-tree";
    public const string CheckSession = "check-session";
    public const string CheckIndex = "check-index";
    public const string CheckNotExists = "check-not-exists";

    /// <summary>A get that returns an entry without a value if the key does not exist. Needs state level 1 in the Raft log.</summary>
    public const string GetOrEmpty = "get-or-empty";
}

/// <summary>Session.Apply.</summary>
[ConsulStruct]
public sealed record SessionRequest : OrderedWrite, IIdentifiedWrite, IKeyWrite, ICommandRequest
{
    public const string Create = "create";
    public const string Destroy = "destroy";

    public string Datacenter { get; init; } = "";

    public string Op { get; init; } = "";

    public required Session Session { get; init; }

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>Operator.AutopilotSetConfiguration.</summary>
[ConsulStruct]
public sealed record AutopilotRequest : IDatacenterRequest, ICommandRequest
{
    public string Datacenter { get; init; } = "";

    [Field("Config")]
    public required AutopilotConfiguration Configuration { get; init; }

    /// <summary>Applies the update only if the stored modify index matches that of <see cref="Configuration"/>.</summary>
    [Field("CAS")]
    public bool Cas { get; init; }

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>Reaps tombstones up to an index; proposed by the leader.</summary>
[ConsulStruct]
public sealed record TombstoneRequest : ICommandRequest
{
    public const string Reap = "reap";

    public string Datacenter { get; init; } = "";

    public string Op { get; init; } = Reap;

    public ulong ReapIndex { get; init; }

    public string Token { get; init; } = "";
}
