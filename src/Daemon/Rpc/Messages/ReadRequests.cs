using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A read that needs nothing but its datacenter.</summary>
[ConsulStruct]
public sealed class DcSpecificRequest : QueryRequest
{
    public override SortedMap<string>? NodeMetaFilters { get => base.NodeMetaFilters; set => base.NodeMetaFilters = value; }

    public override QuerySource Source { get => base.Source; set => base.Source = value; }
}

/// <summary>The list of datacenters; unlike every other read it is meant for no datacenter.</summary>
[ConsulStruct]
public sealed class DatacentersRequest : QueryRequest
{
    [Field(Internal = true)]
    public override string Datacenter { get => base.Datacenter; set => base.Datacenter = value; }
}

[ConsulStruct]
public sealed class KeyRequest : QueryRequest
{
    /// <summary>Key or prefix, valid until the call completes.</summary>
    public ReadOnlyMemory<byte> Key { get; set; }

    public override void Reset()
    {
        base.Reset();
        Key = default;
    }
}

/// <summary>Keys without their values, shown like folders when there is a separator.</summary>
[ConsulStruct]
public sealed class KeyListRequest : QueryRequest
{
    /// <summary>Valid until the call completes.</summary>
    public ReadOnlyMemory<byte> Prefix { get; set; }

    /// <summary>Keys are cut after its first occurrence beyond the prefix; empty for whole keys. Valid until the call completes.</summary>
    [Field("Seperator")]
    public ReadOnlyMemory<byte> Separator { get; set; }
}

[ConsulStruct]
public sealed class NodeSpecificRequest : QueryRequest
{
    public string Node { get; set; } = "";
}

/// <summary>Instances of one service. Which selector counts when several are given is the matter of each read.</summary>
[ConsulStruct]
public sealed class ServiceSpecificRequest : QueryRequest
{
    public override SortedMap<string>? NodeMetaFilters { get => base.NodeMetaFilters; set => base.NodeMetaFilters = value; }

    public override QuerySource Source { get => base.Source; set => base.Source = value; }

    public string ServiceName { get; set; } = "";

    /// <summary>Looked at with <see cref="TagFilter"/> only.</summary>
    public IReadOnlyList<string>? ServiceTags { get; set; }

    /// <summary>The single tag of callers older than 1.3; a non-empty one replaces the list.</summary>
    public string ServiceTag { get; set; } = "";

    public bool TagFilter { get; set; }

    /// <summary>Instances of any service that listen on this address, instead of those of one service.</summary>
    public string ServiceAddress { get; set; } = "";

    /// <summary>Instances that can be reached over the mesh: native ones and proxies.</summary>
    public bool Connect { get; set; }

    /// <summary>Ingress gateways that expose the service.</summary>
    public bool Ingress { get; set; }

    /// <summary>The kind of the service itself; only the topology looks at it.</summary>
    public string ServiceKind { get; set; } = "";

    /// <summary>Newer agents leave it to the server to drop sick instances: 0 none, 1 critical ones, 2 all that are not passing.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public long HealthFilterType { get; set; }

    /// <summary>Tags that must all be present, compared without case; null for no tag filter.</summary>
    public IReadOnlyList<string>? RequiredTags => !TagFilter ? null : ServiceTag.Length > 0 ? [ServiceTag] : ServiceTags ?? [];

    /// <summary>Whether the tag filter can exclude an instance. Connect queries ignore the tag filter.</summary>
    internal bool SelectsByTags => !Connect && RequiredTags is { Count: > 0 };

    /// <summary>Whether an instance has all <see cref="RequiredTags"/>.</summary>
    internal bool HasRequiredTags(NodeService service) =>
        RequiredTags?.All(tag => service.Tags?.Contains(tag, StringComparer.OrdinalIgnoreCase) == true) ?? true;
}

[ConsulStruct]
public sealed class ChecksInStateRequest : QueryRequest
{
    public override SortedMap<string>? NodeMetaFilters { get => base.NodeMetaFilters; set => base.NodeMetaFilters = value; }

    public override QuerySource Source { get => base.Source; set => base.Source = value; }

    public string State { get; set; } = "";
}

[ConsulStruct]
public sealed class SessionSpecificRequest : QueryRequest
{
    [Field("SessionID")]
    public string SessionId { get; set; } = "";

    /// <summary>Where old callers put the id. Never written.</summary>
    [Field("Session")]
    public string OldId
    {
        get => "";
        set => SessionId = SessionId.Length > 0 ? SessionId : value;
    }
}

/// <summary>A transaction of reads.</summary>
[ConsulStruct]
public sealed class TxnReadRequest : QueryRequest
{
    public IReadOnlyList<TxnOp> Ops { get; set; } = [];
}

/// <summary>Instances of all services.</summary>
[ConsulStruct]
public sealed class ServiceDumpRequest : QueryRequest
{
    public override QuerySource Source { get => base.Source; set => base.Source = value; }

    /// <summary>Empty for services that are part of no mesh. Looked at with <see cref="UseServiceKind"/> only.</summary>
    public string ServiceKind { get; set; } = "";

    public bool UseServiceKind { get; set; }
}

/// <summary>A user event that a server broadcasts in its datacenter.</summary>
[ConsulStruct]
public sealed class EventFireRequest : QueryRequest
{
    /// <summary>Without the prefix that such events have in the gossip pool.</summary>
    public string Name { get; set; } = "";

    /// <summary>The encoded event.</summary>
    public byte[] Payload { get; set; } = [];
}

/// <summary>A change of the gossip pools' keys, or a count of them.</summary>
[ConsulStruct]
public sealed class KeyringRequest : QueryRequest
{
    /// <summary>One of <see cref="KeyringOperations"/>.</summary>
    public string Operation { get; set; } = "";

    /// <summary>In base64; empty for a list.</summary>
    public string Key { get; set; } = "";

    /// <summary>Helpers that relay each answer once more.</summary>
    public byte RelayFactor { get; set; }

    /// <summary>Ask the pool of the datacenter only. Lists alone may be local.</summary>
    public bool LocalOnly { get; set; }

    /// <summary>Comes from a server of another datacenter, which asks all others itself.</summary>
    public bool Forwarded { get; set; }
}

/// <summary>Names of the operations, as on the wire.</summary>
public static class KeyringOperations
{
    public const string List = "list";
    public const string Install = "install";
    public const string Use = "use";
    public const string Remove = "remove";

    public static bool IsKnown(string operation) => operation is List or Install or Use or Remove;
}
