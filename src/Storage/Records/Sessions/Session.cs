namespace Consul.Fast.Storage.Records;

/// <summary>A session: the holder of locks, tied to a node and its checks.</summary>
[ConsulStruct]
public sealed record Session
{
    [Field("ID", Recurs = true)]
    public string Id { get; init; } = "";

    [Field(Recurs = true)]
    public string Name { get; init; } = "";

    [Field(Recurs = true)]
    public string Node { get; init; } = "";

    [Field("LockDelay")]
    public long LockDelayNs { get; init; }

    /// <summary><c>release</c> or <c>delete</c>: what happens to the session's locks when it is invalidated.</summary>
    [Field(Recurs = true)]
    public string Behavior { get; init; } = "";

    /// <summary>A duration string; empty for no TTL.</summary>
    [Field("TTL", Recurs = true)]
    public string Ttl { get; init; } = "";

    public IReadOnlyList<string>? NodeChecks { get; init; }

    public IReadOnlyList<SessionServiceCheck>? ServiceChecks { get; init; }

    /// <summary>The legacy field for check references.</summary>
    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Checks { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}

[ConsulStruct("ServiceCheck")]
public readonly record struct SessionServiceCheck([property: Field("ID")] string Id, string Namespace);
