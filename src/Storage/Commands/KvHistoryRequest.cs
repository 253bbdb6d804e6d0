using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>The <see cref="CommandType.KvHistory"/> command, and the body of KVS.HistoryRuleApply and KVS.Rollback.</summary>
[ConsulStruct]
public sealed record KvHistoryRequest : IIdentifiedWrite, IKeyWrite, ILeveled, ICommandRequest
{
    public const string SetRule = "set-rule";
    public const string DeleteRule = "delete-rule";
    public const string Prune = "prune";
    public const string Rollback = "rollback";

    public string Datacenter { get; init; } = "";

    public string Op { get; init; } = "";

    /// <summary>The rule's prefix, or the key or prefix to roll back.</summary>
    public byte[] Key { get; init; } = [];

    /// <summary>The limits of the rule to set.</summary>
    public KvHistoryRule? Rule { get; init; }

    /// <summary>The leader's clock when it proposed the command.</summary>
    public GoTime Now { get; init; }

    /// <summary>Whether a rollback covers all keys that start with <see cref="Key"/>.</summary>
    public bool Recurse { get; init; }

    /// <summary>The index whose state a rollback restores.</summary>
    public ulong At { get; init; }

    /// <summary>A rollback fails if one of its keys changed after this index; 0 for no condition.</summary>
    public ulong Cas { get; init; }

    /// <summary>Only plans a rollback. Such a request never enters the log.</summary>
    public bool DryRun { get; init; }

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    StateFeature? ILeveled.RequiredFeature => KvHistoryRule.Feature;

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>What a rollback changed, or would change.</summary>
[ConsulStruct]
public sealed record KvRollbackResult
{
    /// <summary>The index of the rollback. For a dry run, the value to pass as <c>cas</c>.</summary>
    public ulong Index { get; init; }

    /// <summary>The keys that differ from the requested state, in byte order.</summary>
    public IReadOnlyList<KvRollbackChange> Changes { get; init; } = [];
}

/// <summary>What a rollback does to one key.</summary>
[ConsulStruct]
public sealed record KvRollbackChange
{
    public const string Create = "create";
    public const string Update = "update";
    public const string Delete = "delete";
    public const string Skip = "skip";

    public string Key { get; init; } = "";

    /// <summary><c>create</c>, <c>update</c>, <c>delete</c>, or <c>skip</c> if the key is locked, or was locked at that index.</summary>
    public string Action { get; init; } = "";
}
