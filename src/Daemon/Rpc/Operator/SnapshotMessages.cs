using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The request header on a snapshot connection. For a restore, the snapshot data follows it.</summary>
/// <param name="Operation">The operation. Unknown values, which newer peers may send, are rejected.</param>
[ConsulStruct]
internal sealed record SnapshotRequest(
    string Datacenter, string Token, bool AllowStale, [property: Field("Op")] SnapshotOperation Operation);

/// <summary>The response header: an error, or the query metadata. For a save, the snapshot data follows it.</summary>
/// <param name="Error">Empty on success.</param>
/// <param name="Skipped">What a restore skipped. Consul servers skip nothing, and Consul agents ignore this field.</param>
[ConsulStruct(IsReply = true)]
internal sealed record SnapshotResponse(string Error, [property: Field(OmitEmptyInMsgPack = true)] IReadOnlyList<string>? Skipped = null)
{
    public static RpcResult<SnapshotResponse> Create(in RpcResult<IReadOnlyList<string>> result) =>
        RpcResult<SnapshotResponse>.Ok(new SnapshotResponse(result.Error ?? "", result.Value), result.Meta);

    /// <summary>Converts a response to a result whose value lists what was skipped.</summary>
    public static RpcResult<IReadOnlyList<string>> GetResult(in RpcResult<SnapshotResponse> response) => response.Value.Error.Length > 0
        ? RpcResult<IReadOnlyList<string>>.Fail(response.Value.Error, response.Meta)
        : RpcResult<IReadOnlyList<string>>.Ok(response.Value.Skipped ?? [], response.Meta);
}

/// <summary>The snapshot operations. The numeric values are part of the wire protocol.</summary>
internal enum SnapshotOperation : long
{
    /// <summary>The snapshot data follows the response.</summary>
    Save = 0,

    /// <summary>The snapshot data follows the request.</summary>
    Restore = 1,
}
