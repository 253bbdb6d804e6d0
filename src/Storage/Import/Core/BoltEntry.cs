using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Import.Core;

/// <summary>A Raft entry as Consul stores it in BoltDB, without the time stamp, whose encoding depends on Consul's version.</summary>
[ConsulStruct("Log")]
public sealed record BoltEntry
{
    public ulong Index { get; init; }

    public ulong Term { get; init; }

    public ulong Type { get; init; }

    public byte[]? Data { get; init; }

    public byte[]? Extensions { get; init; }
}
