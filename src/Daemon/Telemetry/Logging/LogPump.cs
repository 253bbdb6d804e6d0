namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>
/// Delivers log lines to one output on a dedicated thread, so that a hung terminal, disk or daemon blocks neither the agent nor the other
/// outputs. Lines are queued until <see cref="Start"/>. When the queue is full, lines are dropped and counted. Thread safe.
/// </summary>
internal sealed class LogPump : ITelemetrySink
{
    internal const int LinesMax = 16 * 1024;

    /// <summary>Bounds the queue's memory if lines are unusually long.</summary>
    private const int BytesMax = 16 * 1024 * 1024;
    private const int BatchMax = 128;
    private const int StackBytes = 256 * 1024;

    private readonly object _gate = new();
    private readonly Queue<LogLine> _lines = new();
    private readonly LogLine[] _batch = new LogLine[BatchMax];
    private readonly ILogOutput _output;
    private readonly Action<string, string> _failed;
    private Thread? _thread;
    private int _bytes;
    private bool _isIdle;
    private bool _isEnding;
    private volatile bool _isFailing;
    private long _dropped;

    /// <param name="failed">Called with the output's name and the error when the output starts failing.</param>
    public LogPump(ILogOutput output, Action<string, string> failed)
    {
        _output = output;
        _failed = failed;
    }

    public string Name => _output.Name;

    public long Dropped => Interlocked.Read(ref _dropped);

    public bool IsFlowing
    {
        get
        {
            lock (_gate) return !_isFailing && _lines.Count < LinesMax / 2 && _bytes < BytesMax / 2;
        }
    }

    /// <summary>Queues a line. Returns false if it was dropped.</summary>
    public bool Write(in LogLine line)
    {
        lock (_gate)
        {
            if (_isEnding || _lines.Count == LinesMax || _bytes >= BytesMax)
            {
                Interlocked.Increment(ref _dropped);
                return false;
            }

            _lines.Enqueue(line);
            _bytes += line.Text.Length;
            if (_isIdle) Monitor.Pulse(_gate);
            return true;
        }
    }

    /// <summary>Starts delivering lines. Further calls do nothing.</summary>
    /// <param name="heading">A line to write before all queued lines.</param>
    public void Start(LogLine? heading = null)
    {
        lock (_gate)
        {
            if (_thread is not null) return;
            _thread = new Thread(() => Run(heading), StackBytes) { IsBackground = true, Name = $"log {Name}" };
            _thread.UnsafeStart();
        }
    }

    /// <summary>Stops accepting lines. Queued lines are still written unless the output fails.</summary>
    public void End()
    {
        lock (_gate)
        {
            _isEnding = true;
            Monitor.PulseAll(_gate);
            if (_thread is null && _lines.Count == 0)
            {
                _output.Dispose();
                return;
            }
        }

        Start();
    }

    /// <summary>Waits until all lines are written and the output is closed. Returns false on timeout.</summary>
    public bool Join(TimeSpan limit) => _thread?.Join(limit) ?? true;

    private void Run(LogLine? heading)
    {
        if (heading is { } first) Deliver([first]);
        int count;
        while ((count = Take()) > 0)
        {
            Deliver(_batch.AsSpan(0, count));
            Array.Clear(_batch, 0, count);
        }

        _output.Dispose();
    }

    /// <summary>Waits for lines and dequeues a batch. Returns its size, or 0 once the pump has ended and the queue is empty.</summary>
    private int Take()
    {
        lock (_gate)
        {
            while (_lines.Count == 0)
            {
                if (_isEnding) return 0;
                _isIdle = true;
                Monitor.Wait(_gate);
                _isIdle = false;
            }

            int count = Math.Min(_lines.Count, BatchMax);
            for (int i = 0; i < count; i++)
            {
                _batch[i] = _lines.Dequeue();
                _bytes -= _batch[i].Text.Length;
            }

            return count;
        }
    }

    private void Deliver(ReadOnlySpan<LogLine> lines)
    {
        while (true)
        {
            lines = lines[WriteToOutput(lines, out string? error)..];
            if (error is not null && !_isFailing) _failed(Name, error);
            _isFailing = error is not null;
            if (lines.IsEmpty) return;
            if (_output.RetryInterval > TimeSpan.Zero && Pause(_output.RetryInterval)) continue;
            Interlocked.Add(ref _dropped, lines.Length);
            return;
        }
    }

    /// <summary>Reports an exception as an output error and drops the lines, because the same lines could throw again.</summary>
    private int WriteToOutput(ReadOnlySpan<LogLine> lines, out string? error)
    {
        try
        {
            return _output.Write(lines, out error);
        }
        catch (Exception ex)
        {
            error = ex.ToString();
            Interlocked.Add(ref _dropped, lines.Length);
            return lines.Length;
        }
    }

    /// <summary>Waits before a retry. Returns false if the pump ends during the wait.</summary>
    private bool Pause(TimeSpan delay)
    {
        long until = Environment.TickCount64 + (long)delay.TotalMilliseconds;
        lock (_gate)
        {
            while (!_isEnding)
            {
                long left = until - Environment.TickCount64;
                if (left <= 0) return true;
                Monitor.Wait(_gate, (int)left);
            }

            return false;
        }
    }
}
