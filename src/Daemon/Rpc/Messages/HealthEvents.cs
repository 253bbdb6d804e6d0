using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The data of a health stream's <c>resync</c> event.</summary>
[ConsulStruct]
public sealed record HealthResync(ulong Index, IReadOnlyList<CheckServiceNode> Instances);

/// <summary>The data of a health stream's <c>change</c> event.</summary>
[ConsulStruct]
public sealed record HealthChange(ulong Index, IReadOnlyList<InstanceChange> Changes);

/// <param name="Instance">Null if the instance was deregistered, or no longer matches the stream's filters.</param>
[ConsulStruct]
public sealed record InstanceChange(string Node, [property: Field("ServiceID")] string ServiceId, CheckServiceNode? Instance);
