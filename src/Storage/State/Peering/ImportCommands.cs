using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies the registrations and transaction operations that name a cluster peer to that peer's catalog.</summary>
internal static class ImportCommands
{
    /// <returns>The first error, or null. The caller must roll back any writes made before the error.</returns>
    public static string? Register(StateEdit edit, ulong index, RegisterRequest request, bool keepIndexes)
    {
        bool isMixed = (request.Checks ?? []).Append(request.Check).Select(static row => row?.PeerName).Append(request.Service?.PeerName)
            .Any(peer => peer is { Length: > 0 } && !peer.Equals(request.PeerName, StringComparison.OrdinalIgnoreCase));
        if (isMixed) return "Cannot register services and checks for multiple peer names in one registration request";
        // A snapshot has its peerings after the registrations.
        if (!keepIndexes && CheckPeering(edit, request.PeerName) is { } error) return error;
        StateEdit catalog = edit.OpenCatalog(request.PeerName);
        request = request with
        {
            PeerName = catalog.PeerName,
            Service = request.Service is { } service ? Adopt(catalog, service) : null,
            Check = request.Check is { } single ? Adopt(catalog, single) : null,
            Checks = request.Checks?.Select(check => Adopt(catalog, check)).ToArray(),
        };
        return CatalogCommands.WriteRows(catalog, index, request, keepIndexes);
    }

    /// <returns>The error that fails the transaction, or null.</returns>
    public static string? Apply(StateEdit edit, ulong index, TxnOp op, List<TxnResult> results)
    {
        string peer = op.PeerName;
        bool isWrite = (op.Node?.Verb ?? op.Service?.Verb ?? op.Check?.Verb) is TxnVerbs.Set or TxnVerbs.Cas;
        if (isWrite && CheckPeering(edit, peer) is { } error) return error;
        StateEdit catalog = edit.OpenCatalog(peer);
        if (op.Node is { } node)
            return TxnCatalog.Apply(catalog, index, node with { Node = node.Node with { PeerName = catalog.PeerName } }, results);
        return op.Service is { } service
            ? TxnCatalog.Apply(catalog, index, service with { Service = Adopt(catalog, service.Service) }, results)
            : TxnCatalog.Apply(catalog, index, op.Check! with { Check = Adopt(catalog, op.Check.Check) }, results);
    }

    /// <summary>Removes a peer's nodes with their services and checks, and releases its virtual IPs.</summary>
    public static void RemoveAll(StateEdit edit, ulong index, string peer)
    {
        StateEdit catalog = edit.OpenCatalog(peer);
        foreach (string node in ListNodes(catalog)) NodeWriter.Delete(catalog, index, node);
        VirtualIpPool.ReleasePeer(edit, index, peer);
    }

    public static List<string> ListNodes(StateEdit catalog)
    {
        var names = new List<string>();
        foreach (ByteMapEntry<Node> node in catalog.Nodes.WithPrefix([])) names.Add(node.Value.Name);
        return names;
    }

    /// <summary>An import that is still in flight when its peering ends must not outlast the removal of the others.</summary>
    private static string? CheckPeering(StateEdit edit, string peer) => PeeringTables.FindByName(edit, peer) is { IsActive: true }
        ? null : $"cannot import from peer {GoText.Quote(peer)}: the peering does not exist, or has ended";

    private static NodeService Adopt(StateEdit catalog, NodeService service) => service with { PeerName = catalog.PeerName };

    /// <summary>Consul exports the status <c>maintenance</c>, which readers would not treat as failing.</summary>
    private static HealthCheck Adopt(StateEdit catalog, HealthCheck check) => check with
    {
        PeerName = catalog.PeerName,
        Status = check.Status is CheckStatus.Passing or CheckStatus.Warning ? check.Status : CheckStatus.Critical,
    };
}
