namespace Consul.Fast.Storage.Records;

/// <summary>The changes that one write or transaction made to the instances of a service.</summary>
/// <param name="Index">The Raft index of the write. A stream can resume from it.</param>
[ConsulStruct]
public sealed record HealthCommit(ulong Index, IReadOnlyList<InstanceUpdate> Updates);

/// <summary>One instance before and after a write. Both have the same node name and service ID.</summary>
/// <param name="Before">Null if the instance was registered.</param>
/// <param name="After">Null if the instance was deregistered.</param>
[ConsulStruct]
public sealed record InstanceUpdate(CheckServiceNode? Before, CheckServiceNode? After);
