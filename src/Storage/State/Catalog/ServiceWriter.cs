using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Writes and deletes service instances.</summary>
internal static class ServiceWriter
{
    private const int MaxWeight = 65535;

    /// <summary>The instances of the kinds that <see cref="IsGateway"/> selects, with the same keys as in the services table.</summary>
    public static readonly DerivedTable<NodeService> Gateways = new();

    /// <summary>Returns true for every kind, known or not, except typical services and sidecar proxies.</summary>
    public static bool IsGateway(string kind) =>
        kind.Length > 0 && !kind.Equals(ServiceKinds.ConnectProxy, StringComparison.OrdinalIgnoreCase);

    public static NodeService? Find(StateEdit edit, string node, string serviceId)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddKey(ref key, node, serviceId);
        return edit.Services.Get(key.Span);
    }

    public static List<NodeService> OnNode(StateEdit edit, string node)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(node);
        var services = new List<NodeService>();
        foreach (ByteMapEntry<NodeService> entry in edit.Services.WithPrefix(scope.Span)) services.Add(entry.Value);
        return services;
    }

    /// <returns>The reason nothing was written, or null.</returns>
    public static string? Ensure(StateEdit edit, ulong index, string node, NodeService service, bool keepIndexes)
    {
        if (ServiceMeta.Check(service.Kind, service.Meta) is { } error)
            return $"Invalid Service Meta for node {node} and serviceID {service.Id}: {error}";
        NodeService? existing = Find(edit, node, service.Id);
        GatewayServices.AddInstance(edit, index, service);
        MeshTopology.SetProxy(edit, index, node, service, existing);
        if (!NodeWriter.Exists(edit, node)) return CatalogErrors.MissingNode;
        if (!IsValid(service.Weights)) service = service with { Weights = ServiceWeights.Default };
        // Only the registering agent needs this flag, so the catalog does not store it.
        if (service.LocallyRegisteredAsSidecar) service = service with { LocallyRegisteredAsSidecar = false };
        if (service is { Connect.PeerMeta: not null, PeerName: "" })
            service = service with { Connect = service.Connect with { PeerMeta = null } };
        if (!keepIndexes) service = VirtualIps.Tag(edit, index, service);
        if (existing is not null && RecordEquality.SameStored(existing, service)) return null;
        if (!keepIndexes) service = service with { CreateIndex = existing?.CreateIndex ?? index, ModifyIndex = index };
        if (existing is not null)
        {
            RemoveByName(edit, node, existing, service);
            RemoveByConnect(edit, node, existing);
        }

        Store(edit, node, service);
        if (existing is not null && !keepIndexes) VirtualIps.RemoveInstance(edit, index, existing);
        return null;
    }

    /// <summary>Stores an instance and raises its indexes. A previous version with other names must have been removed.</summary>
    public static void Store(StateEdit edit, string node, NodeService service)
    {
        Insert(edit, node, SharedFields.Share(edit, service));
        edit.RaiseIndex(IndexNames.Services, service.ModifyIndex);
        edit.RaiseService(service.Service, service.Kind, service.ModifyIndex);
        edit.ReportService(WatchTable.Instances, service.Service);
    }

    /// <summary>Deletes an instance and its checks. A missing instance is not an error.</summary>
    public static void Delete(StateEdit edit, ulong index, string node, string serviceId)
    {
        if (Find(edit, node, serviceId) is not { } service) return;
        foreach (HealthCheck check in CheckWriter.ForInstance(edit, node, serviceId)) CheckWriter.Delete(edit, index, node, check.CheckId);
        edit.SetIndex(IndexNames.Checks, index);
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddKey(ref key, node, serviceId);
        byte[] row = key.ToArray();
        edit.Services.Remove(row);
        if (IsGateway(service.Kind)) edit.Rows(Gateways).Remove(row);
        edit.Changes.Add(WatchTable.Services, row);
        edit.RecordCatalogChange(CatalogTable.Services, node, row, service);
        edit.ServicesByName.Remove(NameKey(node, service));
        RemoveByConnect(edit, node, service);
        edit.ReportService(WatchTable.Instances, service.Service);
        edit.RaiseIndex(IndexNames.Services, index);
        edit.RaiseKind(service.Kind, index);
        MeshTopology.RemoveProxy(edit, index, node, service);
        VirtualIps.RemoveInstance(edit, index, service);
        if (HasInstances(edit, service.Service))
        {
            edit.RaiseServiceName(service.Service, index);
            return;
        }

        edit.RemoveServiceRow(service.Service);
        edit.SetIndex(IndexNames.LastExtinction, index);
        GatewayServices.RemoveService(edit, index, service.Service);
    }

    private static bool HasInstances(StateEdit edit, string service)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        return edit.ServicesByName.WithPrefix(scope.Span).MoveNext();
    }

    private static void Insert(StateEdit edit, string node, NodeService service)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddKey(ref key, node, service.Id);
        byte[] row = key.ToArray();
        NodeService? replaced = edit.Services.Get(row);
        edit.RecordCatalogChange(CatalogTable.Services, node, row, replaced);
        edit.Services.Set(row, service);
        if (IsGateway(service.Kind)) edit.Rows(Gateways).Set(row, service);
        else if (replaced is not null && IsGateway(replaced.Kind)) edit.Rows(Gateways).Remove(row);
        edit.Changes.Add(WatchTable.Services, row);
        edit.ServicesByName.Set(NameKey(node, service), service);
        if (ConnectName(service) is not { } connect) return;
        byte[] connectRow = NameKey(node, connect, service.Id);
        edit.ServicesByConnect.Set(connectRow, service);
        edit.Changes.Add(WatchTable.ConnectServices, connectRow);
    }

    private static void RemoveByConnect(StateEdit edit, string node, NodeService service)
    {
        if (ConnectName(service) is not { } connect) return;
        byte[] row = NameKey(node, connect, service.Id);
        edit.ServicesByConnect.Remove(row);
        RemovalIndexes.Record(edit, RemovalScope.Mesh, connect);
        edit.Changes.Add(WatchTable.ConnectServices, row);
    }

    /// <summary>
    /// Returns the service that an instance serves in the mesh: a proxy's destination, a Connect-native instance's own service, or null
    /// otherwise.
    /// </summary>
    public static string? ConnectName(NodeService service)
    {
        if (service.Kind == ServiceKinds.ConnectProxy) return service.Proxy.DestinationServiceName;
        return service.Connect.Native ? service.Service : null;
    }

    /// <summary>Removes an instance from the name index, because a re-registration may change its service name or kind.</summary>
    private static void RemoveByName(StateEdit edit, string node, NodeService existing, NodeService replacement)
    {
        edit.ServicesByName.Remove(NameKey(node, existing));
        if (existing.Service != replacement.Service || existing.Kind != replacement.Kind) edit.ReportRemoval(existing);
        edit.ReportService(WatchTable.Instances, existing.Service);
    }

    private static bool IsValid(ServiceWeights? weights) =>
        weights is { Passing: >= 1 and <= MaxWeight, Warning: >= 0 and <= MaxWeight };

    private static void AddKey(ref KeyBuilder key, string node, string serviceId)
    {
        key.AddScope(node);
        key.AddLower(serviceId);
    }

    private static byte[] NameKey(string node, NodeService service) => NameKey(node, service.Service, service.Id);

    private static byte[] NameKey(string node, string name, string serviceId)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(name);
        AddKey(ref key, node, serviceId);
        return key.ToArray();
    }
}
