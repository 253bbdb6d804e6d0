using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>A row of the index table: the Raft index of the last change to the named table, service or service kind.</summary>
/// <param name="tableKey">The lowercased name; row names are case-insensitive.</param>
/// <param name="name">The name as last written.</param>
/// <param name="value">The Raft index.</param>
/// <param name="batch">The batch that wrote the row, so that each batch reports the row as changed only once.</param>
internal sealed class IndexRow(byte[] tableKey, string name, ulong value, ulong batch)
{
    private IReadOnlyList<CheckServiceNode>? _health;
    private IReadOnlyList<ServiceInstance>? _instances;

    public byte[] TableKey { get; } = tableKey;

    public string Name { get; } = name;

    public ulong Value { get; } = value;

    public ulong Batch { get; } = batch;

    /// <summary>
    /// The cached health query result for this row's service. Every change to the service replaces its row, so the result is valid as long
    /// as the row is current.
    /// </summary>
    public IReadOnlyList<CheckServiceNode>? Health
    {
        get => Volatile.Read(ref _health);
        set => Volatile.Write(ref _health, value);
    }

    /// <summary>The cached catalog query result for this row's service; valid as long as the row is current.</summary>
    public IReadOnlyList<ServiceInstance>? Instances
    {
        get => Volatile.Read(ref _instances);
        set => Volatile.Write(ref _instances, value);
    }
}

/// <summary>Names of index rows.</summary>
internal static class IndexNames
{
    public const string Nodes = "nodes";
    public const string Services = "services";
    public const string Checks = "checks";
    public const string Kvs = "kvs";
    public const string Tombstones = "tombstones";
    public const string Sessions = "sessions";
    public const string Coordinates = "coordinates";
    public const string Intentions = "connect-intentions";
    public const string ConfigEntries = "config-entries";
    public const string GatewayServices = "gateway-services";
    public const string MeshTopology = "mesh-topology";
    public const string VirtualIps = "service-virtual-ips";
    public const string CaRoots = "connect-ca-roots";

    /// <summary>The state of the built-in CA provider.</summary>
    public const string CaProvider = "connect-ca-builtin";
    public const string FederationStates = "federation-states";
    public const string SystemMetadata = "system-metadata";
    public const string Peerings = "peering";
    public const string TrustBundles = "peering-trust-bundles";
    public const string LastExtinction = "service_last_extinction";

    /// <summary>Followed by a service name.</summary>
    public const string ServicePrefix = "service.";

    /// <summary>Followed by a service kind, or <see cref="TypicalKind"/> for the empty kind.</summary>
    public const string KindPrefix = "service_kind.";

    public const string TypicalKind = "typical";
    public const string PreparedQueries = "prepared-queries";
    public const string AclTokens = "acl-tokens";
    public const string AclPolicies = "acl-policies";
    public const string AclRoles = "acl-roles";
    public const string AclBindingRules = "acl-binding-rules";
    public const string AclAuthMethods = "acl-auth-methods";
    public const string TokenBootstrap = "acl-token-bootstrap";

    /// <summary>The certificate serial number counter; not a Raft index.</summary>
    public const string CaSerial = "connect-ca-builtin-serial";
}
