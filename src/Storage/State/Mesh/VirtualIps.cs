using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Decides which services have a virtual IP: the destinations of proxies, Connect-native services, the services that a terminating gateway
/// names, and the services that have a config entry. The same rules apply in a cluster peer's catalog, where a local config entry retains
/// the address of an import with its name, as in Consul, but assigns none. Nothing happens until <see cref="Enable"/> has been applied.
/// </summary>
internal static class VirtualIps
{
    /// <summary>Replaces a service's manual IPs.</summary>
    public static readonly RaftCommand<ServiceVirtualIp> Command = new(
        CommandType.ManualVirtualIps, ServiceVirtualIpCodec.Write, ServiceVirtualIpCodec.Read,
        static (edit, index, request) => VirtualIpPool.SetManual(edit, index, request.Service.ServiceName.Name, request.ManualIps ?? []));

    private static readonly string[] s_serviceKinds =
    [
        ConfigEntryKinds.ServiceDefaults, ConfigEntryKinds.ServiceResolver, ConfigEntryKinds.ServiceRouter,
        ConfigEntryKinds.ServiceSplitter, ConfigEntryKinds.ServiceIntentions,
    ];

    /// <summary>Enables virtual IPs, and assigns them to the existing services in the order of their names.</summary>
    public static void Enable(StateEdit edit, ulong index)
    {
        VirtualIpPool.Enable(edit);
        var names = new List<string>();
        foreach (ByteMapEntry<NodeService> row in edit.ServicesByConnect.WithPrefix([])) names.Add(ServiceWriter.ConnectName(row.Value)!);
        foreach (ByteMapEntry<IConfigEntry> row in edit.Rows(ConfigEntryWriter.Table).WithPrefix([])) names.AddRange(NamesIn(row.Value));
        foreach (string name in names.Where(IsService).OrderBy(static name => name.ToLowerInvariant(), StringComparer.Ordinal))
            VirtualIpPool.Assign(edit, index, name);
        Retag(edit, index, edit.ServicesByName.WithPrefix([]));
        foreach (string peer in edit.ListImportedCatalogs())
        {
            StateEdit catalog = edit.OpenCatalog(peer);
            Retag(catalog, index, catalog.ServicesByName.WithPrefix([]));
        }
    }

    /// <summary>Returns an instance with its virtual IPs as tagged addresses, and assigns those that are missing.</summary>
    public static NodeService Tag(StateEdit edit, ulong index, NodeService service)
    {
        string? name = ServiceWriter.ConnectName(service);
        if ((name is null && service.Kind != ServiceKinds.TerminatingGateway) || !VirtualIpPool.IsEnabled(edit)) return service;
        if (name is not null)
        {
            return IsService(name) && VirtualIpPool.Assign(edit, index, name) is { } own
                ? VirtualIpTags.Replace(service, [new(VirtualIpTags.Own, new ServiceAddress(own, service.Port))]) : service;
        }

        var addresses = new List<KeyValuePair<string, ServiceAddress>>();
        foreach (string linked in NamesIn(ConfigEntryWriter.Find(edit, ConfigEntryKinds.TerminatingGateway, service.Service)))
        {
            if (VirtualIpPool.Assign(edit, index, linked) is { } address)
                addresses.Add(new(VirtualIpTags.GatewayPrefix + linked, new ServiceAddress(address, 0)));
        }

        return VirtualIpTags.Replace(service, [.. addresses]);
    }

    /// <summary>Releases the virtual IPs that only a deleted or replaced instance needed.</summary>
    public static void RemoveInstance(StateEdit edit, ulong index, NodeService service)
    {
        if (!VirtualIpPool.IsEnabled(edit)) return;
        ReleaseIfUnused(edit, index, service.Service);
        if (service.Kind == ServiceKinds.ConnectProxy) ReleaseIfUnused(edit, index, service.Proxy.DestinationServiceName);
    }

    /// <summary>Assigns and releases virtual IPs after a config entry was written or deleted.</summary>
    /// <param name="before">Null if the entry was created.</param>
    /// <param name="after">Null if the entry was deleted.</param>
    public static void ReplaceEntry(StateEdit edit, ulong index, IConfigEntry? before, IConfigEntry? after)
    {
        if (!VirtualIpPool.IsEnabled(edit)) return;
        foreach (string name in NamesIn(after)) VirtualIpPool.Assign(edit, index, name);
        if ((after ?? before) is TerminatingGatewayConfigEntry gateway)
            Retag(edit, index, edit.ServicesByName.WithPrefix(RowKey.GetScope(gateway.Name)));
        foreach (string name in NamesIn(before).Except(NamesIn(after)))
        {
            foreach (string peer in VirtualIpPool.ListPeers(edit, name)) ReleaseIfUnused(edit.OpenCatalog(peer), index, name);
        }
    }

    /// <summary>A service keeps its address while it has any instance, so that the address survives a restart of its only proxy.</summary>
    private static void ReleaseIfUnused(StateEdit edit, ulong index, string service)
    {
        byte[] scope = RowKey.GetScope(service);
        if (edit.Local.Get(VirtualIpPool.Assigned, VirtualIpPool.GetKey(service, edit.PeerName)) is null) return;
        if (edit.ServicesByName.WithPrefix(scope).MoveNext() || edit.ServicesByConnect.WithPrefix(scope).MoveNext()) return;
        var entries = new StoredConfigEntries(edit.Local);
        bool isNamed = s_serviceKinds.Any(kind => entries.Find(kind, service) is not null)
            || entries.GetByKind(ConfigEntryKinds.TerminatingGateway).SelectMany(NamesIn).Contains(
                service, StringComparer.OrdinalIgnoreCase);
        if (!isNamed) VirtualIpPool.Release(edit, index, service);
    }

    /// <param name="rows">Instances by service name, node and service ID.</param>
    private static void Retag(StateEdit edit, ulong index, ByteMapRange<NodeService> rows)
    {
        var instances = new List<(byte[] Key, NodeService Service)>();
        foreach (ByteMapEntry<NodeService> row in rows) instances.Add((row.Key.ToArray(), row.Value));
        foreach ((byte[] key, NodeService service) in instances)
        {
            NodeService tagged = Tag(edit, index, service);
            if (ReferenceEquals(tagged, service)) continue;
            string node = RowKey.ReadScope(key.AsSpan(RowKey.GetScope(service.Service).Length));
            ServiceWriter.Store(edit, node, tagged with { ModifyIndex = index });
        }
    }

    /// <summary>Returns the services that have a virtual IP because of a config entry.</summary>
    private static IEnumerable<string> NamesIn(IConfigEntry? entry) => entry switch
    {
        TerminatingGatewayConfigEntry gateway => (gateway.Services ?? []).Select(static linked => linked.Name).Where(IsService),
        not null when s_serviceKinds.Contains(entry.EntryKind) && IsService(entry.Name) => [entry.Name],
        _ => [],
    };

    private static bool IsService(string name) => name is not ("" or ConfigEntryKinds.Wildcard);
}
