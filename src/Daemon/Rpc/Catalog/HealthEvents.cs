using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Requests the changes to a service's instances.</summary>
[ConsulStruct]
public sealed class HealthChangesRequest : ChangesRequest
{
    public string ServiceName { get; set; } = "";

    internal override int HashTarget() => HashCode.Combine(ServiceName, PeerName, View);
}

/// <summary>The next part of a service's change stream.</summary>
[ConsulStruct]
public sealed record HealthChangeSet : IChangeSet
{
    public static readonly HealthChangeSet None = new();

    public ulong Index { get; init; }

    public string View { get; init; } = "";

    public bool Resync { get; init; }

    public bool Behind { get; init; }

    /// <summary>In a resync, all instances.</summary>
    public IReadOnlyList<CheckServiceNode> Instances { get; init; } = [];

    /// <summary>The changes in commit order; empty in a resync.</summary>
    public IReadOnlyList<HealthCommit> Commits { get; init; } = [];
}

/// <summary>The data of a health stream's <c>resync</c> event.</summary>
[ConsulStruct]
public sealed record HealthResync(ulong Index, IReadOnlyList<CheckServiceNode> Instances);

/// <summary>The data of a health stream's <c>change</c> event.</summary>
[ConsulStruct]
public sealed record HealthChange(ulong Index, IReadOnlyList<InstanceChange> Changes);

/// <param name="Instance">Null if the instance was deregistered, or no longer matches the stream's filters.</param>
[ConsulStruct]
public sealed record InstanceChange(string Node, [property: Field("ServiceID")] string ServiceId, CheckServiceNode? Instance);
