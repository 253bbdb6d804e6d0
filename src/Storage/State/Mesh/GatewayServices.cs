using System.Buffers.Binary;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Maintains the links between gateways and services, derived from gateway config entries and, for wildcards, from the catalog. The rows
/// are not stored in snapshots, but the table's index is.
/// </summary>
internal static class GatewayServices
{
    /// <summary>By gateway, service, port.</summary>
    public static readonly DerivedTable<GatewayService> Table = new();

    /// <summary>The same rows by service, gateway, port.</summary>
    public static readonly DerivedTable<GatewayService> ByService = new();

    /// <summary>The service name of the Consul servers, which wildcards never link to.</summary>
    public const string Consul = "consul";

    /// <summary>
    /// Updates the links for a gateway's config entry, before the entry is stored. Does nothing if its listeners or services are unchanged.
    /// </summary>
    public static void SetGateway(StateEdit edit, ulong index, IConfigEntry? stored, IConfigEntry entry)
    {
        IEnumerable<GatewayService> services;
        switch (entry)
        {
            case IngressGatewayConfigEntry ingress:
                if (stored is IngressGatewayConfigEntry old && RecordEquality.Same(old.Listeners, ingress.Listeners)) return;
                services = Get(ingress);
                break;
            case TerminatingGatewayConfigEntry terminating:
                if (stored is TerminatingGatewayConfigEntry known && RecordEquality.Same(known.Services, terminating.Services)) return;
                services = Get(terminating);
                break;
            default:
                return;
        }

        RemoveAll(edit, index, entry.EntryKind, entry.Name);
        foreach (GatewayService service in services)
        {
            if (service.Service == ConfigEntryKinds.Wildcard) AddAll(edit, index, service);
            else Set(edit, index, service);
        }

        edit.RaiseIndex(IndexNames.GatewayServices, index);
    }

    public static void DeleteGateway(StateEdit edit, ulong index, string kind, string name)
    {
        if (kind is not (ConfigEntryKinds.IngressGateway or ConfigEntryKinds.TerminatingGateway)) return;
        RemoveAll(edit, index, kind, name);
        edit.RaiseIndex(IndexNames.GatewayServices, index);
    }

    /// <summary>
    /// Links wildcard gateways to a newly registered service. As in Consul, this overwrites any settings that the gateway's entry has for
    /// that service by name.
    /// </summary>
    public static void AddInstance(StateEdit edit, ulong index, NodeService service)
    {
        if (service.Kind.Length > 0 || service.Service == Consul || edit.Rows(ByService).Count == 0) return;
        foreach (GatewayService wildcard in ForService(edit, ConfigEntryKinds.Wildcard))
            Set(edit, index, wildcard with { Service = service.Service, FromWildcard = true });
    }

    /// <summary>Removes the links to a service that has no instances left, except where a gateway's entry names it.</summary>
    public static void RemoveService(StateEdit edit, ulong index, string service)
    {
        if (edit.Rows(ByService).Count == 0) return;
        foreach (GatewayService row in ForService(edit, service))
        {
            if (!row.FromWildcard) continue;
            Remove(edit, row);
            edit.RaiseIndex(IndexNames.GatewayServices, index);
            if (row.GatewayKind == ServiceKinds.IngressGateway) MeshTopology.RemovePair(edit, index, row.Service, row.Gateway);
        }
    }

    private static IEnumerable<GatewayService> Get(IngressGatewayConfigEntry entry) =>
        from listener in entry.Listeners ?? []
        from service in listener.Services ?? []
        select new GatewayService
        {
            Gateway = entry.Name,
            Service = service.Name,
            GatewayKind = ServiceKinds.IngressGateway,
            Hosts = service.Hosts,
            Port = listener.Port,
            Protocol = listener.Protocol,
        };

    private static IEnumerable<GatewayService> Get(TerminatingGatewayConfigEntry entry) =>
        from service in entry.Services ?? []
        select new GatewayService
        {
            Gateway = entry.Name,
            Service = service.Name,
            GatewayKind = ServiceKinds.TerminatingGateway,
            CaFile = service.CaFile,
            CertFile = service.CertFile,
            KeyFile = service.KeyFile,
            Sni = service.Sni,
        };

    /// <summary>
    /// Links a gateway to every typical service it is not yet linked to, and stores the wildcard row for future services.
    /// </summary>
    private static void AddAll(StateEdit edit, ulong index, GatewayService wildcard)
    {
        foreach (ByteMapEntry<NodeService> instance in edit.Services.WithPrefix([]))
        {
            if (instance.Value.Kind.Length > 0 || instance.Value.Service == Consul) continue;
            GatewayService row = wildcard with { Service = instance.Value.Service, FromWildcard = true };
            if (edit.Get(Table, GetKey(row.Gateway, row.Service, row.Port)) is null) Set(edit, index, row);
        }

        Set(edit, index, wildcard);
    }

    private static void Set(StateEdit edit, ulong index, GatewayService row)
    {
        byte[] key = GetKey(row.Gateway, row.Service, row.Port);
        GatewayService? stored = edit.Get(Table, key);
        if (stored is not null && Same(stored, row)) return;
        row = row with { CreateIndex = stored?.CreateIndex ?? index, ModifyIndex = index };
        edit.Set(Table, key, row);
        edit.Set(ByService, GetKey(row.Service, row.Gateway, row.Port), row);
        edit.RaiseIndex(IndexNames.GatewayServices, index);
        if (row.GatewayKind == ServiceKinds.IngressGateway && row.Service != ConfigEntryKinds.Wildcard)
            MeshTopology.SetGateway(edit, index, row);
    }

    private static void RemoveAll(StateEdit edit, ulong index, string kind, string gateway)
    {
        foreach (GatewayService row in GetRows(edit, Table, gateway)) Remove(edit, row);
        if (kind == ConfigEntryKinds.IngressGateway) MeshTopology.RemoveCaller(edit, index, gateway);
    }

    private static void Remove(StateEdit edit, GatewayService row)
    {
        edit.Remove(Table, GetKey(row.Gateway, row.Service, row.Port));
        edit.Remove(ByService, GetKey(row.Service, row.Gateway, row.Port));
        RemovalIndexes.Record(edit, RemovalIndexes.GetScope(row.GatewayKind), row.Service);
    }

    private static List<GatewayService> ForService(StateEdit edit, string service) => GetRows(edit, ByService, service);

    private static List<GatewayService> GetRows(StateEdit edit, GenericTable<GatewayService> table, string name)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(name);
        var rows = new List<GatewayService>();
        foreach (ByteMapEntry<GatewayService> row in edit.Rows(table).WithPrefix(scope.Span)) rows.Add(row.Value);
        return rows;
    }

    /// <summary>Compares two links, treating null and empty host lists as equal.</summary>
    private static bool Same(GatewayService left, GatewayService right) =>
        (left.Hosts ?? []).SequenceEqual(right.Hosts ?? [])
        && left == right with { Hosts = left.Hosts, CreateIndex = left.CreateIndex, ModifyIndex = left.ModifyIndex };

    private static byte[] GetKey(string first, string second, long port)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(first);
        key.AddScope(second);
        Span<byte> number = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(number, port);
        key.Add(number);
        return key.ToArray();
    }
}
