using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Saves and restores snapshots on a remote server. Each operation uses its own connection and is never retried. Thread safe.
/// </summary>
/// <param name="datacenter">The local datacenter, used by default because a snapshot request must name one.</param>
internal sealed class SnapshotCaller(RpcDialer dialer, string datacenter)
{
    private const int ResponseBytesMax = 1024 * 1024;
    private const int CopyBytes = 64 * 1024;

    public async ValueTask<RpcResult<Stream>> SaveAsync(RpcServerAddress server, DcSpecificRequest request)
    {
        DialResult dialed = await DialAsync(server, request.Cancellation);
        return dialed.Connection is { } connection ? await SaveAsync(connection, request) : RpcResult<Stream>.Fail(dialed.Error!);
    }

    public async ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(
        RpcServerAddress server, DcSpecificRequest request, Stream archive)
    {
        DialResult dialed = await DialAsync(server, request.Cancellation);
        return dialed.Connection is { } connection
            ? await RestoreAsync(connection, request, archive)
            : RpcResult<IReadOnlyList<string>>.Fail(dialed.Error!);
    }

    /// <summary>Opens a connection for one snapshot operation. Dialing alone does not start the operation on the server.</summary>
    public ValueTask<DialResult> DialAsync(RpcServerAddress server, CancellationToken cancellation) =>
        dialer.DialAsync(server, ProtocolMode.Snapshot, cancellation);

    /// <summary>
    /// Saves a snapshot over a connection from <see cref="DialAsync"/>. The returned stream takes ownership of the connection.
    /// </summary>
    public async ValueTask<RpcResult<Stream>> SaveAsync(TcpConnection dialed, DcSpecificRequest request)
    {
        (TcpConnection? connection, RpcResult<IReadOnlyList<string>> response) =
            await ExchangeAsync(dialed, request, SnapshotOperation.Save, Stream.Null);
        if (connection is null) return RpcResult<Stream>.Fail(response.Error!);
        return RpcResult<Stream>.Ok(new ArchiveStream(connection), response.Meta);
    }

    /// <summary>Restores a snapshot over a connection from <see cref="DialAsync"/>, and closes the connection.</summary>
    public async ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(TcpConnection dialed, DcSpecificRequest request, Stream archive)
    {
        (TcpConnection? connection, RpcResult<IReadOnlyList<string>> response) =
            await ExchangeAsync(dialed, request, SnapshotOperation.Restore, archive);
        if (connection is not null) await connection.DisposeAsync();
        return response;
    }

    /// <summary>
    /// Sends the request and reads the response. On success the connection is left open, positioned after the response; on error it is
    /// closed.
    /// </summary>
    private async ValueTask<(TcpConnection? Connection, RpcResult<IReadOnlyList<string>> Response)> ExchangeAsync(
        TcpConnection connection, DcSpecificRequest request, SnapshotOperation operation, Stream archive)
    {
        string error;
        try
        {
            RpcResult<IReadOnlyList<string>>? response = await SendAsync(connection, request, operation, archive);
            if (response is { Error: null } responsive) return (connection, responsive);
            error = response?.Error ?? RpcErrors.EndOfFile;
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            error = CloseReason.FromException(exception).Text;
        }

        await connection.DisposeAsync();
        return (null, RpcResult<IReadOnlyList<string>>.Fail(error));
    }

    private async ValueTask<RpcResult<IReadOnlyList<string>>?> SendAsync(
        TcpConnection connection, DcSpecificRequest request, SnapshotOperation operation, Stream archive)
    {
        string target = request.Datacenter.Length == 0 ? datacenter : request.Datacenter;
        var head = new SnapshotRequest(target, request.Token, request.AllowStale, operation);
        SnapshotRequestCodec.Write(new MsgPackWriter(connection.Output), head);
        await connection.Output.FlushAsync(request.Cancellation);
        // Read while sending, because a server rejects a restore without reading the rest of the snapshot.
        Task<byte[]?> reading = MsgPackStream.ReadValueAsync(connection.Input, ResponseBytesMax, request.Cancellation).AsTask();
        try
        {
            await UploadAsync(connection, archive, reading, request.Cancellation);
        }
        catch (Exception exception)
        {
            // The server is still waiting for the snapshot, so only closing the connection ends the read.
            connection.Abort(CloseReason.FromException(exception));
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        return await reading is { } response ? Read(response) : null;
    }

    /// <summary>Sends the snapshot until it ends, the server responds, or the connection breaks.</summary>
    /// <param name="reading">Reads the response. It also reports a broken connection.</param>
    private static async Task UploadAsync(TcpConnection connection, Stream archive, Task reading, CancellationToken cancellation)
    {
        byte[] buffer = new byte[CopyBytes];
        while (!reading.IsCompleted && await archive.ReadAsync(buffer, cancellation) is > 0 and int count)
        {
            try
            {
                await connection.Stream.WriteAsync(buffer.AsMemory(0, count), cancellation);
            }
            catch (IOException)
            {
                // The server has closed the connection, and its response may say why.
                return;
            }
        }

        if (!reading.IsCompleted) await connection.ShutdownSendAsync();
    }

    private static RpcResult<IReadOnlyList<string>>? Read(byte[] response)
    {
        var reader = new MsgPackReader(response);
        RpcResult<IReadOnlyList<string>> result = SnapshotResponse.GetResult(SnapshotResponseCodec.ReadReply(ref reader));
        if (reader.Failed) return null;
        return result;
    }
}
