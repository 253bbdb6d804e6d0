using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>What goes before an archive on a snapshot connection.</summary>
/// <param name="Operation">What to do; other numbers come from newer peers and are refused.</param>
[ConsulStruct]
internal sealed record SnapshotRequest(
    string Datacenter, string Token, bool AllowStale, [property: Field("Op")] SnapshotOperation Operation);

/// <summary>What comes back: the error, or with the metadata the archive.</summary>
/// <param name="Error">Empty on success.</param>
/// <param name="Skipped">What a restore left out; Consul's servers leave nothing out and its agents do not ask.</param>
[ConsulStruct(IsReply = true)]
internal sealed record SnapshotResponse(string Error, [property: Field(OmitEmptyInMsgPack = true)] IReadOnlyList<string>? Skipped = null)
{
    public static RpcResult<SnapshotResponse> Of(in RpcResult<IReadOnlyList<string>> result) =>
        RpcResult<SnapshotResponse>.Ok(new SnapshotResponse(result.Error ?? "", result.Value), result.Meta);

    /// <summary>The value is what was left out.</summary>
    public static RpcResult<IReadOnlyList<string>> ResultOf(in RpcResult<SnapshotResponse> response) => response.Value.Error.Length > 0
        ? RpcResult<IReadOnlyList<string>>.Fail(response.Value.Error, response.Meta)
        : RpcResult<IReadOnlyList<string>>.Ok(response.Value.Skipped ?? [], response.Meta);
}

/// <summary>The numbers are on the wire.</summary>
internal enum SnapshotOperation : long
{
    /// <summary>The archive follows the response.</summary>
    Save = 0,

    /// <summary>The archive follows the request.</summary>
    Restore = 1,
}
