using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// A network stream whose asynchronous reads wait on a <see cref="SocketPoller"/>, so that they join the poller's <see cref="WorkBatch"/>
/// and take one system call each. Reads cannot be canceled; disposing the stream ends them with EOF.
/// </summary>
public sealed class PolledStream : NetworkStream
{
    /// <summary>The number of consecutive reads that may complete synchronously before the reader yields its thread.</summary>
    private const int TurnMax = 64;

    private readonly PolledSocket _polled;
    private int _turns;
    private bool _isClosed;

    /// <summary>Takes ownership of the socket and makes it non-blocking.</summary>
    /// <exception cref="IOException">The OS cannot watch any more sockets.</exception>
    public PolledStream(Socket socket, SocketPoller poller)
        : base(socket, ownsSocket: true)
    {
        ArgumentNullException.ThrowIfNull(poller);
        _polled = poller.Add(socket);
    }

    /// <summary>Whether reads complete on the thread pool, for a reader that would delay the poller's other sockets.</summary>
    public bool CompletesOnThreadPool { get; set; }

    /// <summary>A zero-byte read waits for data or EOF without receiving.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            ValueTask arrival = _polled.WaitAsync();
            _turns = arrival.IsCompleted ? _turns + 1 : 0;
            await arrival.ConfigureAwait(false);
            if (_turns == TurnMax || (CompletesOnThreadPool && !Thread.CurrentThread.IsThreadPoolThread))
            {
                _turns = 0;
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }

            if (buffer.IsEmpty || Volatile.Read(ref _isClosed)) return 0;
            if (_polled.TryReceive(buffer.Span, out int count)) return count;
        }
    }

    protected override void Dispose(bool disposing)
    {
        bool closes = disposing && !Interlocked.Exchange(ref _isClosed, true);
        if (closes) _polled.Dispose();
        base.Dispose(disposing);
        if (closes) _polled.OnClosed();
    }
}
