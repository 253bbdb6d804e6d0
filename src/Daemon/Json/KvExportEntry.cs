using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>One entry in the output of <c>kv export</c>.</summary>
/// <param name="Value">In Base64. Text, because empty bytes would be written as null.</param>
[ConsulStruct]
internal readonly record struct KvExportEntry(
    [property: Field("key")] string Key, [property: Field("flags")] ulong Flags, [property: Field("value")] string Value,
    [property: Field("ttl", OmitEmpty = true)] string Ttl);
