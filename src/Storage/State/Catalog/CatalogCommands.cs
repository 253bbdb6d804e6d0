using Consul.Fast.Consensus;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies Register and Deregister commands.</summary>
internal static class CatalogCommands
{
    private static readonly SnapshotRecord<RegisterRequest> s_record = new(
        CommandType.Register, "registrations", RegisterRequestCodec.Write, RegisterRequestCodec.Read,
        static (edit, record) => Register(edit, edit.CommandIndex, record, keepIndexes: true));

    public static readonly SnapshotTable<Node> Nodes = new(
        s_record, ("node", "nodes"), static tables => tables.Nodes, static (writer, _, node) => NodeCodec.Write(writer, node),
        static (_, node) => node.Name);

    public static readonly SnapshotTable<NodeService> Services = new(
        s_record, ("service", "services"), static tables => tables.Services,
        static (writer, _, service) => NodeServiceCodec.Write(writer, service),
        static (key, service) => $"{service.Id} on {RowKey.ReadScope(key)}");

    public static readonly SnapshotTable<HealthCheck> Checks = new(
        s_record, ("check", "checks"), static tables => tables.Checks, static (writer, _, check) => HealthCheckCodec.Write(writer, check),
        static (_, check) => $"{check.CheckId} on {check.Node}");

    public static readonly RaftCommand<RegisterRequest> RegisterCommand = new(
        CommandType.Register, RegisterRequestCodec.Write, RegisterRequestCodec.Read, Apply)
    {
        Metrics = [new("fsm.register")],
        IsLikelyUnchanged = UnchangedCommands.IsLikely,
    };

    public static readonly RaftCommand<DeregisterRequest> DeregisterCommand = new(
        CommandType.Deregister, DeregisterRequestCodec.Write, DeregisterRequestCodec.Read, Apply)
    {
        Metrics = [new("fsm.deregister")],
    };

    /// <summary>Applies a registration to the local catalog, or to that of the cluster peer that it names.</summary>
    /// <returns>The first error, or null. The caller must roll back any writes made before the error.</returns>
    public static string? Register(StateEdit edit, ulong index, RegisterRequest request, bool keepIndexes) =>
        request.NamesPeer ? ImportCommands.Register(edit, index, request, keepIndexes) : WriteRows(edit, index, request, keepIndexes);

    /// <summary>Writes the node, then the service, then the checks.</summary>
    /// <returns>As for a registration.</returns>
    public static string? WriteRows(StateEdit edit, ulong index, RegisterRequest request, bool keepIndexes)
    {
        Node? known = NodeWriter.Find(edit, request.Node);
        Node node = GetNode(request, keepIndexes);
        bool changesNode = known is null || (!request.SkipNodeUpdate && !RecordEquality.Same(known, node));
        if (changesNode && NodeWriter.Ensure(edit, index, node, keepIndexes) is { } nodeError) return $"failed inserting node: {nodeError}";
        if (request.Service is { } service)
        {
            if (!keepIndexes) service = VirtualIps.Tag(edit, index, service);
            NodeService? existing = ServiceWriter.Find(edit, request.Node, service.Id);
            bool same = existing is not null && RecordEquality.Same(existing, service);
            if (!same && ServiceWriter.Ensure(edit, index, request.Node, service, keepIndexes) is { } serviceError)
                return $"failed inserting service: {serviceError}";
        }

        if (request.Check is { } single && Register(edit, index, request.Node, single, keepIndexes) is { } singleError) return singleError;
        foreach (HealthCheck check in request.Checks ?? [])
        {
            if (Register(edit, index, request.Node, check, keepIndexes) is { } checkError) return checkError;
        }

        return null;
    }

    private static ApplyError? Apply(StateEdit edit, ulong index, RegisterRequest request)
    {
        StateEdit.Savepoint savepoint = edit.Save();
        if (Register(edit, index, request, keepIndexes: false) is not { } error) return null;
        edit.Rollback(savepoint);
        return new ApplyError(error);
    }

    private static object? Apply(StateEdit edit, ulong index, DeregisterRequest request)
    {
        edit = edit.OpenCatalog(request.PeerName);
        if (request.ServiceId.Length > 0) ServiceWriter.Delete(edit, index, request.Node, request.ServiceId);
        else if (request.CheckId.Length > 0) CheckWriter.Delete(edit, index, request.Node, request.CheckId);
        else NodeWriter.Delete(edit, index, request.Node);
        return null;
    }

    private static string? Register(StateEdit edit, ulong index, string node, HealthCheck check, bool keepIndexes)
    {
        // A stored check keeps the spelling that it was registered with, so a snapshot may have it in another case than its node.
        if (keepIndexes ? !RowKey.IsSameName(check.Node, node) : !NodeWriter.IsSameName(edit, check.Node, node))
            return $"check node {GoText.Quote(check.Node)} does not match node {GoText.Quote(node)}";
        return CheckWriter.Ensure(edit, index, check, keepIndexes) is { } error
            ? $"failed inserting check: {error} on node {GoText.Quote(check.Node)}"
            : null;
    }

    private static Node GetNode(RegisterRequest request, bool keepIndexes) => new()
    {
        Id = request.Id,
        Name = request.Node,
        Address = request.Address,
        Datacenter = request.Datacenter,
        TaggedAddresses = request.TaggedAddresses,
        Meta = request.NodeMeta,
        Locality = request.Locality,
        PeerName = request.PeerName,
        CreateIndex = keepIndexes ? request.CreateIndex : 0,
        ModifyIndex = keepIndexes ? request.ModifyIndex : 0,
    };
}
