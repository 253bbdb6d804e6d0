using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A read that is scoped only by datacenter.</summary>
[ConsulStruct]
public sealed class DcSpecificRequest : QueryRequest
{
    public override SortedMap<string>? NodeMetaFilters { get => base.NodeMetaFilters; set => base.NodeMetaFilters = value; }

    public override QuerySource Source { get => base.Source; set => base.Source = value; }
}

/// <summary>Lists the datacenters. Unlike every other read, it has no target datacenter.</summary>
[ConsulStruct]
public sealed class DatacentersRequest : QueryRequest
{
    [Field(Internal = true)]
    public override string Datacenter { get => base.Datacenter; set => base.Datacenter = value; }
}

[ConsulStruct]
public sealed class KeyRequest : QueryRequest
{
    /// <summary>The key or prefix. The memory is only valid until the RPC completes.</summary>
    public ReadOnlyMemory<byte> Key { get; set; }

    public override void Reset()
    {
        base.Reset();
        Key = default;
    }

    internal override int HashTarget() => HashBytes(Key.Span);
}

/// <summary>Lists keys without their values. With a separator, keys are grouped like directories.</summary>
[ConsulStruct]
public sealed class KeyListRequest : QueryRequest
{
    /// <summary>The key prefix. The memory is only valid until the RPC completes.</summary>
    public ReadOnlyMemory<byte> Prefix { get; set; }

    /// <summary>
    /// Keys are truncated after the first separator that follows the prefix; empty to return whole keys. The memory is only valid until the
    /// RPC completes.
    /// </summary>
    [Field("Seperator")]
    public ReadOnlyMemory<byte> Separator { get; set; }

    internal override int HashTarget() => HashBytes(Prefix.Span);
}

[ConsulStruct]
public sealed class NodeSpecificRequest : QueryRequest
{
    public string Node { get; set; } = "";

    /// <summary>Merges the central configuration into proxies and gateways.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool MergeCentralConfig { get; set; }

    internal override bool RebuildsRows() => MergeCentralConfig;

    /// <summary>Anti-entropy depends on the reads of one node.</summary>
    internal override bool IsOverloadExempt() => true;
}

/// <summary>Queries the instances of a service. If several selectors are set, their precedence depends on the RPC method.</summary>
[ConsulStruct]
public sealed class ServiceSpecificRequest : QueryRequest
{
    public override SortedMap<string>? NodeMetaFilters { get => base.NodeMetaFilters; set => base.NodeMetaFilters = value; }

    public override QuerySource Source { get => base.Source; set => base.Source = value; }

    [Field(Recurs = true)]
    public string ServiceName { get; set; } = "";

    /// <summary>Used only if <see cref="TagFilter"/> is set.</summary>
    public IReadOnlyList<string>? ServiceTags { get; set; }

    /// <summary>The single tag sent by callers older than Consul 1.3. If set, it replaces the tag list.</summary>
    public string ServiceTag { get; set; } = "";

    public bool TagFilter { get; set; }

    /// <summary>Selects the instances of any service at this address, instead of selecting by service name.</summary>
    public string ServiceAddress { get; set; } = "";

    /// <summary>Selects Connect-capable instances: native services and proxies.</summary>
    public bool Connect { get; set; }

    /// <summary>Selects the ingress gateways that expose the service.</summary>
    public bool Ingress { get; set; }

    /// <summary>The kind of the service itself. Only used by the topology query.</summary>
    public string ServiceKind { get; set; } = "";

    /// <summary>
    /// Set by newer agents to have the server exclude unhealthy instances: 0 excludes none, 1 critical, 2 all that are not passing.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public long HealthFilterType { get; set; }

    /// <summary>Merges the central configuration into proxies and gateways.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool MergeCentralConfig { get; set; }

    /// <summary>The tags that must all be present, compared case-insensitively; null if there is no tag filter.</summary>
    public IReadOnlyList<string>? RequiredTags => !TagFilter ? null : ServiceTag.Length > 0 ? [ServiceTag] : ServiceTags ?? [];

    /// <summary>Whether the tag filter can exclude an instance. Connect queries ignore the tag filter.</summary>
    internal bool SelectsByTags => !Connect && RequiredTags is { Count: > 0 };

    internal override bool RebuildsRows() => MergeCentralConfig;

    /// <summary>Returns whether an instance has all <see cref="RequiredTags"/>.</summary>
    internal bool HasRequiredTags(NodeService service) =>
        RequiredTags?.All(tag => service.Tags?.Contains(tag, StringComparer.OrdinalIgnoreCase) == true) ?? true;

    internal override int HashTarget() => HashCode.Combine(ServiceName, PeerName);
}

[ConsulStruct]
public sealed class ChecksInStateRequest : QueryRequest
{
    public override SortedMap<string>? NodeMetaFilters { get => base.NodeMetaFilters; set => base.NodeMetaFilters = value; }

    public override QuerySource Source { get => base.Source; set => base.Source = value; }

    public string State { get; set; } = "";

    internal override int HashTarget() => HashCode.Combine(State);
}

[ConsulStruct]
public sealed class SessionSpecificRequest : QueryRequest
{
    [Field("SessionID", Recurs = true)]
    public string SessionId { get; set; } = "";

    /// <summary>The field in which older callers send the session ID. Never populated in outgoing requests.</summary>
    [Field("Session")]
    public string OldId
    {
        get => "";
        set => SessionId = SessionId.Length > 0 ? SessionId : value;
    }
}

/// <summary>A read-only transaction.</summary>
[ConsulStruct]
public sealed class TxnReadRequest : QueryRequest
{
    public IReadOnlyList<TxnOp> Ops { get; set; } = [];

    /// <summary>Hashes only the KV operations, because the others return one small row each.</summary>
    internal override int HashTarget()
    {
        int hash = 0;
        for (int i = 0; i < Ops.Count; i++)
        {
            if (Ops[i].Kv is { } operation) hash = HashCode.Combine(hash, operation.Verb, HashBytes(operation.DirEnt.Key));
        }

        return hash;
    }
}

/// <summary>Lists the instances of all services.</summary>
[ConsulStruct]
public sealed class ServiceDumpRequest : QueryRequest
{
    public override QuerySource Source { get => base.Source; set => base.Source = value; }

    /// <summary>The service kind; empty for typical services. Used only if <see cref="UseServiceKind"/> is set.</summary>
    public string ServiceKind { get; set; } = "";

    public bool UseServiceKind { get; set; }
}

/// <summary>A user event that a server broadcasts in its datacenter.</summary>
[ConsulStruct]
public sealed class EventFireRequest : QueryRequest
{
    /// <summary>The event name, without the prefix that user events have in the gossip pool.</summary>
    public string Name { get; set; } = "";

    /// <summary>The encoded event.</summary>
    public byte[] Payload { get; set; } = [];
}

/// <summary>Changes or lists the gossip encryption keys.</summary>
[ConsulStruct]
public sealed class KeyringRequest : QueryRequest
{
    /// <summary>One of <see cref="KeyringOperations"/>.</summary>
    public string Operation { get; set; } = "";

    /// <summary>The base64 key; empty for a list operation.</summary>
    public string Key { get; set; } = "";

    /// <summary>The number of additional members through which each response is relayed.</summary>
    public byte RelayFactor { get; set; }

    /// <summary>Whether to query only the local datacenter's pool. Valid only for list operations.</summary>
    public bool LocalOnly { get; set; }

    /// <summary>
    /// Whether a server in another datacenter forwarded the request. That server contacts the remaining datacenters itself.
    /// </summary>
    public bool Forwarded { get; set; }
}

/// <summary>The keyring operation names used on the wire.</summary>
public static class KeyringOperations
{
    public const string List = "list";
    public const string Install = "install";
    public const string Use = "use";
    public const string Remove = "remove";

    public static bool IsKnown(string operation) => operation is List or Install or Use or Remove;
}
