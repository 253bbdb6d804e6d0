using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Reads the versions of a key or prefix, or its entries at a past index.</summary>
[ConsulStruct]
public sealed class KvHistoryQuery : QueryRequest
{
    public byte[] Key { get; set; } = [];

    /// <summary>Whether the query covers all keys that start with <see cref="Key"/>.</summary>
    public bool Recurse { get; set; }

    /// <summary>The index at which entries are read.</summary>
    public ulong At { get; set; }

    /// <summary>The maximum number of versions; 0 for all.</summary>
    public ulong Limit { get; set; }

    /// <summary>Lists versions without their values.</summary>
    public bool OmitValues { get; set; }

    internal override int HashTarget() => HashCode.Combine(HashBytes(Key), Recurse, Limit, OmitValues);
}
