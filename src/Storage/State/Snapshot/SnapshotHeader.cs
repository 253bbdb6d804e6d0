using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>The first object of a state stream.</summary>
/// <param name="LastIndex">The highest index of any table.</param>
[ConsulStruct]
internal sealed record SnapshotHeader(ulong LastIndex);
