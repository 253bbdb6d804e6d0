using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>What one cluster peer may make the servers hold and write.</summary>
internal sealed record PeeringLimits
{
    public const string MessageSizeKey = "limits.peering_max_message_size";
    public const string ServicesKey = "limits.peering_max_services";
    public const string InstancesKey = "limits.peering_max_instances";
    public const string ImportSizeKey = "limits.peering_max_import_size";
    public const string ImportRateKey = "limits.peering_import_rate";
    public const string HeapPercentKey = "limits.peering_max_heap_percent";

    /// <summary>In bytes. Also the average number of bytes that are read per second.</summary>
    public int MaxMessageSize { get; init; } = KeyDefaults.Int(MessageSizeKey);

    public int MaxServices { get; init; } = KeyDefaults.Int(ServicesKey);

    public int MaxInstances { get; init; } = KeyDefaults.Int(InstancesKey);

    /// <summary>The total size of the imported services as the peer encodes them, in bytes.</summary>
    public int MaxImportSize { get; init; } = KeyDefaults.Int(ImportSizeKey);

    /// <summary>Changed rows per second.</summary>
    public int ImportRate { get; init; } = KeyDefaults.Int(ImportRateKey);

    /// <summary>The share of the heap limit for the imports of all peers together.</summary>
    public int MaxHeapPercent { get; init; } = KeyDefaults.Int(HeapPercentKey);

    public string DescribeServices() => $"the importer accepts at most {MaxServices} services ({ServicesKey})";

    public string DescribeInstances() => $"the importer accepts at most {MaxInstances} instances ({InstancesKey})";

    public string DescribeImportSize() => $"the importer accepts at most {MaxImportSize} bytes of services ({ImportSizeKey})";
}
