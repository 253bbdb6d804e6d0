using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>One version of all tables. Names and IDs in keys are lowercased; key parts are separated by a zero byte.</summary>
/// <param name="Kv">By key.</param>
/// <param name="KvBySession">Locked keys, by session ID and key.</param>
/// <param name="KvLockFolders">The number of locked keys directly in a folder, by the folder with its slash.</param>
/// <param name="Tombstones">Raft index of the deletion, by key or by deleted prefix.</param>
/// <param name="TombstoneKeyBytes">The total length of the keys in <paramref name="Tombstones"/>.</param>
/// <param name="Nodes">By name.</param>
/// <param name="NodesById">The node's key in <paramref name="Nodes"/>, by the hex digits of the node ID.</param>
/// <param name="Services">By node and service ID.</param>
/// <param name="ServicesByName">By service name, node and service ID.</param>
/// <param name="ServicesByConnect">Connect-capable instances, by the name of the service they serve, node and service ID.</param>
/// <param name="Checks">By node and check ID.</param>
/// <param name="ChecksByInstance">By node, service ID (empty for node checks) and check ID.</param>
/// <param name="ChecksByService">Service checks, by service name, node and check ID.</param>
/// <param name="Sessions">By the hex digits of the session ID.</param>
/// <param name="SessionsByNode">By node and session ID.</param>
/// <param name="SessionsByCheck">Sessions that depend on a check, by node, check ID and session ID.</param>
/// <param name="Coordinates">By node, segment.</param>
/// <param name="Index">By row name.</param>
/// <param name="Generic">All other, rarely written tables.</param>
/// <param name="Autopilot">The autopilot configuration, or null if there is none.</param>
internal sealed record StateTables(
    KvTable Kv,
    [property: Derived] ByteMap<byte[]> KvBySession,
    [property: Derived] ByteMap<int> KvLockFolders,
    ByteMap<ulong> Tombstones,
    long TombstoneKeyBytes,
    ByteMap<Node> Nodes,
    [property: Derived] ByteMap<byte[]> NodesById,
    ByteMap<NodeService> Services,
    [property: Derived] ByteMap<NodeService> ServicesByName,
    [property: Derived] ByteMap<NodeService> ServicesByConnect,
    ByteMap<HealthCheck> Checks,
    [property: Derived] ByteMap<HealthCheck> ChecksByInstance,
    [property: Derived] ByteMap<HealthCheck> ChecksByService,
    ByteMap<Session> Sessions,
    [property: Derived] ByteMap<Session> SessionsByNode,
    [property: Derived] ByteMap<Session> SessionsByCheck,
    ByteMap<Coordinate> Coordinates,
    ByteMap<IndexRow> Index,
    GenericTables Generic,
    AutopilotConfiguration? Autopilot)
{
    public static readonly StateTables Empty = new(
        KvTable.Empty,
        ByteMap<byte[]>.Empty,
        ByteMap<int>.Empty,
        ByteMap<ulong>.Empty,
        TombstoneKeyBytes: 0,
        ByteMap<Node>.Empty,
        ByteMap<byte[]>.Empty,
        ByteMap<NodeService>.Empty,
        ByteMap<NodeService>.Empty,
        ByteMap<NodeService>.Empty,
        ByteMap<HealthCheck>.Empty,
        ByteMap<HealthCheck>.Empty,
        ByteMap<HealthCheck>.Empty,
        ByteMap<Session>.Empty,
        ByteMap<Session>.Empty,
        ByteMap<Session>.Empty,
        ByteMap<Coordinate>.Empty,
        ByteMap<IndexRow>.Empty,
        GenericTables.Empty,
        Autopilot: null);
}

/// <summary>Marks a table that snapshots omit, because restoring the saved tables rebuilds it.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class DerivedAttribute : Attribute;
