using System.IO.Compression;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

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
    public async ValueTask<RpcResult<PackedJson>> GetAsync(ValueTask<RpcResult<IndexedNodesWithGateways>> dump)
    {
        RpcResult<IndexedNodesWithGateways> found = await dump;
        if (found.Error is { } error) return RpcResult<PackedJson>.Fail(error, found.Meta);
        return RpcResult<PackedJson>.Ok(await Find(found.Value.Nodes ?? [], found.Value.Gateways ?? []), found.Meta);
    }

    private Task<PackedJson> Find(IReadOnlyList<CheckServiceNode> instances, IReadOnlyList<GatewayService> links)
    {
        lock (_gate)
        {
            if (_last is { Json.IsFaulted: false } last && AreSame(last.Instances, instances) && AreSame(last.Links, links))
                return last.Json;
            _last = new Packed(instances, links, Task.Run(() => Pack(instances, links)));
            return _last.Json;
        }
    }

    private static bool AreSame(IReadOnlyList<object> left, IReadOnlyList<object> right) =>
        ReferenceEquals(left, right) || left.SequenceEqual(right, ReferenceEqualityComparer.Instance);

    private PackedJson Pack(IReadOnlyList<CheckServiceNode> instances, IReadOnlyList<GatewayService> links)
    {
        using var packed = new MemoryStream();
        using (var output = new BufferedStream(new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true), PieceBytes))
            listing.Write(output, instances, links);
        return new PackedJson(packed.ToArray());
    }

    private sealed record Packed(IReadOnlyList<CheckServiceNode> Instances, IReadOnlyList<GatewayService> Links, Task<PackedJson> Json);
}
