using System.IO.Pipelines;
using Consul.Fast.Consensus;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Snapshots;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Produces a snapshot archive on the fly as it is read. This avoids a temporary file, which the OS could flush all at once at any time,
/// stalling the Raft log's fsyncs.
/// </summary>
internal sealed class PackingStream : ForwardStream
{
    public const string Failed = "failed to write snapshot file: ";

    private static readonly PipeOptions s_options = new(
        pauseWriterThreshold: 256 << 10, resumeWriterThreshold: 128 << 10, minimumSegmentSize: 64 << 10, useSynchronizationContext: false);

    private readonly Pipe _pipe = new(s_options);

    /// <param name="state">The snapshot's state. Disposed when the archive is complete or abandoned.</param>
    public PackingStream(SnapshotMeta snapshot, Stream state, ILogger logger) => _ = Task.Run(() => PackAsync(snapshot, state, logger));

    /// <exception cref="IOException">The state cannot be read.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // Yield, so that copying an archive does not occupy a connection's thread for the whole transfer.
        await Task.Yield();
        return await _pipe.Reader.AsStream().ReadAsync(buffer, cancellationToken);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) _pipe.Reader.Complete(new OperationCanceledException());
        base.Dispose(disposing);
    }

    private async Task PackAsync(SnapshotMeta snapshot, Stream state, ILogger logger)
    {
        Exception? failure = null;
        try
        {
            await using (state) await SnapshotArchive.WriteAsync(_pipe.Writer.AsStream(), snapshot, state);
        }
        catch (OperationCanceledException)
        {
            // The reader has disposed the stream.
        }
        catch (Exception ex)
        {
            ServerLog.SnapshotSaveFailed(logger, ex);
            failure = new IOException(Failed + GoErrors.Reason(ex), ex);
        }

        await _pipe.Writer.CompleteAsync(failure);
    }
}
