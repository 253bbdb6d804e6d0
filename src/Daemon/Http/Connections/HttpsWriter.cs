using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// The output of an HTTPS connection. It aborts the connection when a write fails, which is the only sign that a client has gone after
/// closing its sending side. Kestrel ignores the exception of a failed flush, and would buffer the rest of the response.
/// </summary>
internal sealed class HttpsWriter(PipeWriter output, HttpsConnection connection) : PipeWriter
{
    public override bool CanGetUnflushedBytes => output.CanGetUnflushedBytes;

    public override long UnflushedBytes => output.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0) => output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => output.GetSpan(sizeHint);

    public override void Advance(int bytes) => output.Advance(bytes);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return await output.FlushAsync(cancellationToken);
        }
        catch (Exception ex) when (ex is not OperationCanceledException && CloseReason.IsLoss(ex))
        {
            connection.Abort();
            return new FlushResult(isCanceled: false, isCompleted: true);
        }
    }

    public override void CancelPendingFlush() => output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => output.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => output.CompleteAsync(exception);
}
