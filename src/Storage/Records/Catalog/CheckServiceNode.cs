namespace Consul.Fast.Storage.Records;

/// <summary>A service instance flattened together with its node. The Raft indexes are the service's.</summary>
[ConsulStruct("ServiceNode")]
public sealed record ServiceInstance(
    [property: Inline("ID", "Node", "Address", "Datacenter", "TaggedAddresses", "Meta=NodeMeta")]
    Node Node,
    [property: Inline("Kind=ServiceKind", "ID=ServiceID", "Service=ServiceName", Always = true)]
    [property: Inline("Tags=ServiceTags", "Address=ServiceAddress", Always = true)]
    [property: Inline("TaggedAddresses=ServiceTaggedAddresses")]
    [property: Inline("Weights=ServiceWeights", "Meta=ServiceMeta", "Port=ServicePort", "SocketPath=ServiceSocketPath", Always = true)]
    [property: Inline("EnableTagOverride=ServiceEnableTagOverride", "Proxy=ServiceProxy", "Connect=ServiceConnect")]
    [property: Inline("Locality=ServiceLocality", "PeerName", "CreateIndex", "ModifyIndex")]
    NodeService Service);

/// <summary>A service instance with its node and the checks that decide its health: node checks first, then its own.</summary>
[ConsulStruct]
public sealed record CheckServiceNode(
    [property: Field(Number = 1)] Node Node,
    [property: Field(Number = 2)] NodeService Service,
    [property: Field(EmptyAsNil = true, Number = 3)] IReadOnlyList<HealthCheck> Checks)
{
    /// <summary>Returns whether both consist of the same row objects. Rows are immutable, so they then have the same content.</summary>
    public bool HasSameRows(CheckServiceNode other)
    {
        if (ReferenceEquals(this, other)) return true;
        if (!ReferenceEquals(Node, other.Node) || !ReferenceEquals(Service, other.Service) || Checks.Count != other.Checks.Count)
            return false;
        for (int i = 0; i < Checks.Count; i++)
        {
            if (!ReferenceEquals(Checks[i], other.Checks[i])) return false;
        }

        return true;
    }
}

/// <summary>A node with all of its services and checks.</summary>
[ConsulStruct]
public sealed record NodeInfo(
    [property: Inline("ID", "Node", "PeerName", "Address", "TaggedAddresses", "Meta")] Node Node,
    [property: Field(EmptyAsNil = true)] IReadOnlyList<NodeService> Services,
    [property: Field(EmptyAsNil = true)] IReadOnlyList<HealthCheck> Checks);

/// <summary>A service name with the distinct tags of all its instances.</summary>
public sealed record ServiceTags(string Service, IReadOnlyList<string> Tags);
