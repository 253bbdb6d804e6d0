using System.IO.Pipelines;
using Consul.Fast.Consensus;
using Consul.Fast.Net;
using Consul.Fast.Storage.Snapshots;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// The archive of a snapshot, packed while it is read. A file in between would be written to the disk in one piece whenever the system
/// sees fit, and the syncs of the Raft log would wait for that.
/// </summary>
internal sealed class PackingStream : ForwardStream
{
    public const string Failed = "failed to write snapshot file: ";

    private static readonly PipeOptions s_options = new(
        pauseWriterThreshold: 256 << 10, resumeWriterThreshold: 128 << 10, minimumSegmentSize: 64 << 10, useSynchronizationContext: false);

    private readonly Pipe _pipe = new(s_options);

    /// <param name="state">Is disposed when the archive is packed or no longer wanted.</param>
    public PackingStream(SnapshotMeta snapshot, Stream state, ILogger logger) => _ = Task.Run(() => PackAsync(snapshot, state, logger));

    /// <exception cref="IOException">The state cannot be read.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // Whoever copies an archive must not keep the thread of a connection for all of it.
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
            // The reader has gone.
        }
        catch (Exception fault)
        {
            ServerLog.SnapshotSaveFailed(logger, fault);
            failure = new IOException(Failed + FileErrorText.Of(fault), fault);
        }

        await _pipe.Writer.CompleteAsync(failure);
    }
}
