using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Summaries;

/// <summary>
/// Summarizes a node dump as compressed JSON. The result is retained as long as the dump, so all web UI tabs that may read the whole
/// catalog share it. Thread safe.
/// </summary>
internal sealed class PackedNodeList
{
    private const int PieceBytes = 64 * 1024;

    private readonly ConditionalWeakTable<IReadOnlyList<NodeInfo>, Lazy<Task<PackedJson>>> _packed = [];

    /// <param name="dump">The pending node dump, already filtered by the caller's ACLs.</param>
    /// <param name="peer">The cluster peer whose nodes are listed; empty for the local nodes.</param>
    public async ValueTask<RpcResult<PackedJson>> GetAsync(ValueTask<RpcResult<IndexedNodeDump>> dump, string peer)
    {
        RpcResult<IndexedNodeDump> found = await dump;
        if (found.Error is { } error) return RpcResult<PackedJson>.Fail(error, found.Meta);
        Lazy<Task<PackedJson>> packed =
            _packed.GetValue(found.Value.GetNodes(peer), static nodes => new(() => Task.Run(() => Pack(nodes))));
        return RpcResult<PackedJson>.Ok(await packed.Value, found.Meta);
    }

    private static PackedJson Pack(IReadOnlyList<NodeInfo> nodes)
    {
        using var packed = new MemoryStream();
        using (var output = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        using (var writer = new Utf8JsonWriter(output, JsonLayout.Compact))
        {
            writer.WriteStartArray();
            foreach (NodeInfo node in nodes)
            {
                RecordJson.Write(writer, NodeSummary.Create(node));
                if (writer.BytesPending >= PieceBytes) writer.Flush();
            }

            writer.WriteEndArray();
        }

        return new PackedJson(packed.ToArray());
    }
}
