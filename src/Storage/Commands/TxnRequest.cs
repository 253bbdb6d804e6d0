using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>Txn.Apply and Txn.Read: operations that are applied atomically.</summary>
[ConsulStruct]
public sealed record TxnRequest : OrderedWrite, IIdentifiedWrite, IKeyWrite, ILeveled, ICommandRequest
{
    public static readonly StateFeature GetOrEmptyFeature = new(1, "transactions that write and use get-or-empty");

    public string Datacenter { get; init; } = "";

    public IReadOnlyList<TxnOp> Ops { get; init; } = [];

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    /// <summary>Whether an operation names a cluster peer. Only the leader's peering streams may write such a transaction.</summary>
    public bool NamesPeer => Ops.Any(static op => op is { PeerName.Length: > 0 });

    StateFeature? ILeveled.RequiredFeature => Ops.Any(static op => op.Kv?.Verb == KvsOp.GetOrEmpty) ? GetOrEmptyFeature : null;

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>One operation; exactly one member is set.</summary>
[ConsulStruct]
public sealed record TxnOp
{
    [Field("KV")]
    public TxnKvOp? Kv { get; init; }

    public TxnNodeOp? Node { get; init; }

    public TxnServiceOp? Service { get; init; }

    public TxnCheckOp? Check { get; init; }

    public TxnSessionOp? Session { get; init; }

    /// <summary>Only present in logs written before intentions became config entries.</summary>
    public IntentionRequest? Intention { get; init; }

    /// <summary>The cluster peer of the operation's node, service or check; empty for every local operation.</summary>
    public string PeerName => Node?.Node?.PeerName ?? Service?.Service?.PeerName ?? Check?.Check?.PeerName ?? "";
}

[ConsulStruct]
public sealed record TxnKvOp(string Verb, DirEntry DirEnt);

[ConsulStruct]
public sealed record TxnNodeOp(string Verb, Node Node);

[ConsulStruct]
public sealed record TxnServiceOp(string Verb, string Node, NodeService Service);

[ConsulStruct]
public sealed record TxnCheckOp(string Verb, HealthCheck Check);

[ConsulStruct]
public sealed record TxnSessionOp(string Verb, Session Session);

/// <summary>The result of a transaction; <see cref="Results"/> is null when there are errors.</summary>
[ConsulStruct(IsReply = true)]
public sealed record TxnResponse(IReadOnlyList<TxnResult>? Results, IReadOnlyList<TxnError>? Errors);

/// <summary>One result; exactly one member is set.</summary>
[ConsulStruct]
public sealed record TxnResult
{
    [Field("KV", OmitEmpty = true)]
    public DirEntry? Kv { get; init; }

    [Field(OmitEmpty = true)]
    public Node? Node { get; init; }

    [Field(OmitEmpty = true)]
    public NodeService? Service { get; init; }

    [Field(OmitEmpty = true)]
    public HealthCheck? Check { get; init; }
}

[ConsulStruct]
public readonly record struct TxnError(int OpIndex, string What);
