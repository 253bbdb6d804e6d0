using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The output of <c>kv diff -format=json</c>: the keys that differ between two indexes.</summary>
[ConsulStruct]
internal sealed record KvDiffReport(ulong From, ulong To, IReadOnlyList<KvDiffChange> Changes);

/// <summary>Both versions of a key. A version is null if the key did not exist.</summary>
[ConsulStruct]
internal sealed record KvDiffChange(string Key, KvDiffVersion? Before, KvDiffVersion? After);

[ConsulStruct]
internal sealed record KvDiffVersion(ulong Index, ulong Flags, byte[] Value, [property: Field("TTL", OmitEmpty = true)] string Ttl);
