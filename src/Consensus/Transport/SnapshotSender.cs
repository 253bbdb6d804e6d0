using System.IO.Pipelines;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Wire;
using Consul.Fast.Net;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Transport;

/// <summary>Streams snapshots directly from the store, each on a dedicated connection.</summary>
internal sealed class SnapshotSender(RaftTransportSettings settings, PeerDialer dialer)
{
    /// <summary>The peer gets one timeout period for this many bytes.</summary>
    private const long BytesPerTimeout = 256 * 1024;

    private const int PieceBytes = 64 * 1024;

    private readonly WorkQueue _files = new("raft-snapshot-sender");

    /// <summary>Sends a snapshot. Never throws on network or disk errors.</summary>
    public async ValueTask<CallResult> RunAsync(InstallSnapshotRequest request, DialAddress address)
    {
        IReadOnlyList<SnapshotMeta> all = await _files.RunAsync(settings.Snapshots.List).ConfigureAwait(false);
        SnapshotMeta? snapshot = all.FirstOrDefault(meta => meta.Index == request.LastLogIndex && meta.Term == request.LastLogTerm);
        if (snapshot is null) return CallResult.Failed($"no snapshot at index {request.LastLogIndex}");
        try
        {
            Stream state = await _files.RunAsync(() => settings.Snapshots.Open(snapshot)).ConfigureAwait(false);
            await using (state.ConfigureAwait(false))
            {
                return await SendAsync(request, snapshot.Size, state, address).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return CallResult.Failed(exception.Message);
        }
    }

    private async ValueTask<CallResult> SendAsync(InstallSnapshotRequest request, long size, Stream state, DialAddress address)
    {
        (PeerConnection? connection, string error) = await dialer.DialAsync(address).ConfigureAwait(false);
        if (connection is null) return CallResult.Failed(error);
        try
        {
            connection.SetReplyTimeout(settings.Timeout * Math.Max(1, size / BytesPerTimeout));
            RequestEncoder.WriteSnapshot(connection.Output, request, size);
            await CopyAsync(state, size, connection).ConfigureAwait(false);
            return CallResult.Create(await connection.ReadReplyAsync(RaftRpc.InstallSnapshot).ConfigureAwait(false));
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            connection.Abort(exception);
            return CallResult.Failed(connection.ReasonText);
        }
        finally
        {
            await dialer.CloseAsync(connection).ConfigureAwait(false);
        }
    }

    private async Task CopyAsync(Stream state, long size, PeerConnection connection)
    {
        PipeWriter output = connection.Output;
        long left = size;
        while (left > 0)
        {
            Memory<byte> buffer = output.GetMemory(PieceBytes);
            int wanted = (int)Math.Min(buffer.Length, left);
            int count;
            try
            {
                count = await _files.RunAsync(() => state.Read(buffer.Span[..wanted])).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is InvalidDataException or IOException)
            {
                connection.Abort(new CloseReason(CloseKind.Local, exception.Message));
                throw;
            }

            if (count == 0)
            {
                connection.Abort(new CloseReason(CloseKind.Local, "snapshot is shorter than its declared size"));
                throw new IOException("snapshot is shorter than its declared size");
            }

            output.Advance(count);
            left -= count;
            await output.FlushAsync().ConfigureAwait(false);
        }

        await output.FlushAsync().ConfigureAwait(false);
    }
}
