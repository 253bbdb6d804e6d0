using System.Diagnostics;

namespace Consul.Fast.Daemon.Agent.Execution;

/// <summary>Sends a command's output in chunks, and keep-alives while there is no output.</summary>
/// <param name="write">Sends a chunk; returns false to stop sending.</param>
internal sealed class ExecutionOutput(TimeSpan wait, Func<byte[], Task<bool>> write)
{
    private const int PieceMax = 4096;

    /// <summary>A partial chunk is sent after this long without further output.</summary>
    private static readonly TimeSpan IdleMax = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Bounds on the sender's keep-alive interval, so that keep-alives neither flood the servers nor exceed a timer's range.
    /// </summary>
    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan WaitMax = TimeSpan.FromHours(1);

    private readonly TimeSpan _wait = TimeSpan.FromTicks(Math.Clamp(wait.Ticks, WaitMin.Ticks, WaitMax.Ticks));
    private readonly byte[] _piece = new byte[PieceMax];
    private int _start;
    private int _end;
    private long _sentAt = Stopwatch.GetTimestamp();
    private bool _wanted = true;

    /// <summary>Reads the output to the end, even after sending has stopped, because the process would block on a full pipe.</summary>
    /// <returns>Whether all output was sent.</returns>
    public async Task<bool> SendAsync(Stream source, CancellationToken stop)
    {
        while (true)
        {
            Task<int> reading = source.ReadAsync(_piece.AsMemory(_end), stop).AsTask();
            long readAt = Stopwatch.GetTimestamp();
            while (!reading.IsCompleted) await WaitAndFlushAsync(reading, readAt).ConfigureAwait(false);
            int count = await reading.ConfigureAwait(false);
            _end += count;
            if (count == 0 || _end == PieceMax)
            {
                await SendPieceAsync().ConfigureAwait(false);
                _start = _end = 0;
            }

            if (count == 0) return _wanted;
        }
    }

    /// <summary>Waits for more output until a partial chunk or a keep-alive is due, and then sends it.</summary>
    private async Task WaitAndFlushAsync(Task reading, long readAt)
    {
        TimeSpan untilSign = _wait - Stopwatch.GetElapsedTime(_sentAt);
        TimeSpan untilPiece = _end > _start ? IdleMax - Stopwatch.GetElapsedTime(readAt) : TimeSpan.MaxValue;
        TimeSpan left = _wanted ? (untilSign < untilPiece ? untilSign : untilPiece) : WaitMax;
        if (left > TimeSpan.Zero) await reading.WaitAsync(left).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        else if (untilPiece <= TimeSpan.Zero) await SendPieceAsync().ConfigureAwait(false);
        else await SendAsync([]).ConfigureAwait(false);
    }

    private async Task SendPieceAsync()
    {
        if (_end > _start) await SendAsync(_piece[_start.._end]).ConfigureAwait(false);
        _start = _end;
    }

    private async Task SendAsync(byte[] piece)
    {
        if (_wanted) _wanted = await write(piece).ConfigureAwait(false);
        _sentAt = Stopwatch.GetTimestamp();
    }
}
