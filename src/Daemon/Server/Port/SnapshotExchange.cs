using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Server.Port;

/// <summary>The server side of a snapshot connection, which saves or restores one snapshot.</summary>
internal sealed class SnapshotExchange(ISnapshots snapshots, TimeProvider time)
{
    /// <summary>The size limit of a request, which holds only two short strings; the token is the longer one.</summary>
    private const int RequestBytesMax = 64 * 1024;

    private const int CopyBytes = 64 * 1024;

    private const string OutOfMemory = "the leader ran out of memory while restoring the snapshot; give the servers more memory";

    private static readonly TimeSpan s_drainTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Serves one connection. EOF on the connection marks the end of the snapshot.</summary>
    /// <param name="cancellation">Cancelled when the server stops.</param>
    public async Task ServeAsync(TcpConnection connection, CancellationToken cancellation)
    {
        byte[]? head = await MsgPackStream.ReadValueAsync(connection.Input, RequestBytesMax, cancellation);
        if (head is null || !TryRead(head, out SnapshotRequest? request)) return;
        switch (request!.Operation)
        {
            case SnapshotOperation.Save:
                await SaveAsync(connection, request, cancellation);
                break;
            case SnapshotOperation.Restore:
                await RestoreAsync(connection, request, cancellation);
                break;
            default:
                string unknown = FindError(request) ?? $"unrecognized snapshot op {GoText.QuoteRune((long)request.Operation)}";
                await RespondAsync(connection, RpcResult<IReadOnlyList<string>>.Fail(unknown), cancellation);
                break;
        }
    }

    private static bool TryRead(byte[] head, out SnapshotRequest? request)
    {
        var reader = new MsgPackReader(head);
        request = SnapshotRequestCodec.Read(ref reader);
        return !reader.Failed;
    }

    private async Task SaveAsync(TcpConnection connection, SnapshotRequest request, CancellationToken cancellation)
    {
        RpcResult<Stream> saved = await SaveAsync(request, cancellation);
        if (saved.Error is { } error)
        {
            await RespondAsync(connection, RpcResult<IReadOnlyList<string>>.Fail(error), cancellation);
            return;
        }

        await using Stream archive = saved.Value;
        // Reset the connection on failure, because the client treats a graceful close as the end of the snapshot.
        connection.ResetIfKilled(true);
        try
        {
            await RespondAsync(connection, RpcResult<IReadOnlyList<string>>.Ok([], saved.Meta), cancellation);
            await archive.CopyToAsync(connection.Stream, CopyBytes, cancellation);
        }
        catch (Exception exception)
        {
            connection.Abort(CloseReason.FromException(exception));
            throw;
        }

        connection.ResetIfKilled(false);
    }

    private ValueTask<RpcResult<Stream>> SaveAsync(SnapshotRequest request, CancellationToken cancellation) =>
        FindError(request) is { } rejection
            ? new(RpcResult<Stream>.Fail(rejection))
            : snapshots.SaveAsync(Query(request, cancellation));

    private async Task RestoreAsync(TcpConnection connection, SnapshotRequest request, CancellationToken cancellation)
    {
        RpcResult<IReadOnlyList<string>> restored;
        try
        {
            restored = FindError(request) is { } rejection
                ? RpcResult<IReadOnlyList<string>>.Fail(rejection)
                : await snapshots.RestoreAsync(Query(request, cancellation), connection.Input.AsStream(leaveOpen: true));
        }
        catch (OutOfMemoryException)
        {
            // The size of a catalog is known only once it has been loaded. The caller reports and logs the error.
            restored = RpcResult<IReadOnlyList<string>>.Fail(OutOfMemory);
        }

        await RespondAsync(connection, restored, cancellation);
        if (restored.Error is not null) await DrainAsync(connection, cancellation);
    }

    /// <summary>
    /// Discards the rest of a rejected snapshot. Closing with unread data resets the connection, and a caller that is still sending then
    /// reports a broken pipe instead of the error.
    /// </summary>
    private async Task DrainAsync(TcpConnection connection, CancellationToken cancellation)
    {
        using var timeout = new TimeoutSource(s_drainTimeout, time, cancellation);
        try
        {
            await connection.ShutdownSendAsync();
            await connection.Input.CopyToAsync(Stream.Null, timeout.Token);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            // The response has been sent, so the caller either has it or is gone.
        }
    }

    /// <summary>Rejects an empty datacenter. Unlike in other requests, it does not default to the local datacenter.</summary>
    private static string? FindError(SnapshotRequest request) =>
        request.Datacenter.Length == 0 ? RpcErrors.NoPathToDatacenter : null;

    private static DcSpecificRequest Query(SnapshotRequest request, CancellationToken cancellation) => new()
    {
        Datacenter = request.Datacenter,
        Token = request.Token,
        AllowStale = request.AllowStale,
        Cancellation = cancellation,
    };

    private static async Task RespondAsync(
        TcpConnection connection, RpcResult<IReadOnlyList<string>> response, CancellationToken cancellation)
    {
        SnapshotResponseCodec.WriteReply(new MsgPackWriter(connection.Output), SnapshotResponse.Create(response));
        await connection.Output.FlushAsync(cancellation);
    }
}
