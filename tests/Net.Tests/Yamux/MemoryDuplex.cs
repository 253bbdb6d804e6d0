using System.IO.Pipelines;

namespace Consul.Fast.Net.Tests.Yamux;

/// <summary>
/// An in-memory duplex connection. Like a real connection, each end has a stream for writing and a pipe reader for reading. By default a
/// write runs the other side's read loop inline, so tests need not wait.
/// </summary>
internal sealed class MemoryDuplex
{
    /// <param name="scheduler">The scheduler for continuations; inline if null.</param>
    /// <param name="capacity">The number of bytes in flight per direction before a write blocks; 0 means unlimited.</param>
    public MemoryDuplex(PipeScheduler? scheduler = null, int capacity = 0)
    {
        var options = new PipeOptions(
            readerScheduler: scheduler ?? PipeScheduler.Inline,
            writerScheduler: scheduler ?? PipeScheduler.Inline,
            pauseWriterThreshold: capacity,
            resumeWriterThreshold: capacity / 2,
            useSynchronizationContext: false);
        var forth = new Pipe(options);
        var back = new Pipe(options);
        Left = new MemoryEnd(back.Reader, forth.Writer);
        Right = new MemoryEnd(forth.Reader, back.Writer);
    }

    public MemoryEnd Left { get; }

    public MemoryEnd Right { get; }
}

/// <summary>One end of the connection. The stream is write-only.</summary>
internal sealed class MemoryEnd(PipeReader input, PipeWriter output) : Stream
{
    public PipeReader Input => input;

    public PipeWriter Output => output;

    /// <summary>Called with each write before it is sent.</summary>
    public Action<ReadOnlyMemory<byte>>? Tap { get; set; }

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Tap?.Invoke(buffer);
        ValueTask<FlushResult> write = output.WriteAsync(buffer, cancellationToken);
        if (!write.IsCompletedSuccessfully) return WaitAsync(write.AsTask());
        Check(write.Result);
        return default;
    }

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    protected override void Dispose(bool disposing)
    {
        output.CancelPendingFlush();
        output.Complete();
        base.Dispose(disposing);
    }

    private static async ValueTask WaitAsync(Task<FlushResult> write) => Check(await write.ConfigureAwait(false));

    private static void Check(FlushResult result)
    {
        if (result.IsCompleted || result.IsCanceled) throw new IOException("The connection was closed.");
    }
}
