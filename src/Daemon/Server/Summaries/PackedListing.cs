using System.IO.Compression;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Server.Summaries;

/// <summary>
/// Caches one format of the service list as compressed JSON. It is compressed once per change, and shared by all web UI tabs on all agents.
/// Thread safe.
/// </summary>
internal sealed class PackedListing<T>(ServiceListing<T> listing)
{
    private const int PieceBytes = 64 * 1024;

    private readonly Lock _gate = new();
    private Packed? _last;

    /// <param name="dump">The pending service dump, already filtered by the caller's ACLs.</param>
    public async ValueTask<RpcResult<PackedJson>> GetAsync(ValueTask<RpcResult<IndexedNodesWithGateways>> dump, bool includesImports)
    {
        RpcResult<IndexedNodesWithGateways> found = await dump;
        if (found.Error is { } error) return RpcResult<PackedJson>.Fail(error, found.Meta);
        return RpcResult<PackedJson>.Ok(await Find(includesImports ? found.Value : found.Value with { ImportedNodes = null }), found.Meta);
    }

    private Task<PackedJson> Find(IndexedNodesWithGateways dump)
    {
        lock (_gate)
        {
            if (_last is { Json.IsFaulted: false, Dump: var last } && AreSame(last.Nodes, dump.Nodes)
                && AreSame(last.Gateways, dump.Gateways) && AreSame(last.ImportedNodes, dump.ImportedNodes))
                return _last.Json;
            _last = new Packed(dump, Task.Run(() => Pack(dump)));
            return _last.Json;
        }
    }

    private static bool AreSame(IReadOnlyList<object>? left, IReadOnlyList<object>? right) =>
        ReferenceEquals(left, right) || (left ?? []).SequenceEqual(right ?? [], ReferenceEqualityComparer.Instance);

    private PackedJson Pack(IndexedNodesWithGateways dump)
    {
        using var packed = new MemoryStream();
        using (var output = new BufferedStream(new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true), PieceBytes))
            listing.Write(output, dump.Nodes ?? [], dump.Gateways ?? [], dump.ImportedNodes);
        return new PackedJson(packed.ToArray());
    }

    private sealed record Packed(IndexedNodesWithGateways Dump, Task<PackedJson> Json);
}
