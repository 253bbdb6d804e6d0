using System.Collections.Concurrent;
using Consul.Fast.Net.Names;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>
/// Sends every value to a statsd server. Lines are buffered and flushed every 100 ms by an asynchronous loop, so recording never blocks.
/// Lines that the server does not accept in time are dropped and counted. An unreachable server is retried indefinitely.
/// </summary>
internal sealed class StatsdSink : IMetricSink, ITelemetrySink, IAsyncDisposable
{
    private const int BufferSize = 256 * 1024;
    private static readonly TimeSpan FlushInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(5);

    /// <summary>The timeout for the final flush at shutdown.</summary>
    private static readonly TimeSpan EndLimit = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<MetricSeries, StatsdLine> _lines = new();
    private readonly Func<MetricSeries, StatsdLine> _line;
    private readonly MetricsServer _server;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly BackgroundTask _task;
    private byte[] _buffer = new byte[BufferSize];
    private byte[] _spare = new byte[BufferSize];
    private int _used;
    private long _dropped;
    private long? _attempted;
    private volatile bool _isFailing;

    /// <param name="name">The sink's name in logs and metrics.</param>
    /// <param name="line">Creates the constant parts of a series' lines.</param>
    /// <param name="resolve">Resolves the server's name. Null to use the system resolver.</param>
    public StatsdSink(
        string name, string host, int port, bool tcp, Func<MetricSeries, StatsdLine> line, ILogger logger, ResolveName? resolve = null,
        TimeProvider? time = null)
    {
        Name = name;
        _line = line;
        _logger = logger;
        _time = time ?? TimeProvider.System;
        _server = new MetricsServer(host, port, tcp, resolve ?? NameResolver.Telemetry.ResolveAsync, _time);
        _task = new BackgroundTask($"{name} metrics", _time, logger);
        _task.StartOnThreadPool(RunAsync);
    }

    public string Name { get; }

    public long Dropped => Interlocked.Read(ref _dropped);

    public bool IsFlowing
    {
        get
        {
            lock (_gate) return !_isFailing && _used < BufferSize / 2;
        }
    }

    public void Record(MetricSeries series, double value)
    {
        // Skip gauges without a value, because the protocol cannot represent NaN.
        if (double.IsNaN(value)) return;
        StatsdLine line = _lines.GetOrAdd(series, _line);
        lock (_gate)
        {
            if (line.TryWrite(value, _buffer.AsSpan(_used), out int written)) _used += written;
            else Drop(1);
        }
    }

    /// <summary>Flushes the buffered lines, with a short timeout.</summary>
    public async ValueTask DisposeAsync()
    {
        await _task.StopAsync();
        _server.Dispose();
    }

    private async Task RunAsync(CancellationToken stop)
    {
        using var ticks = new PeriodicTimer(FlushInterval, _time);
        try
        {
            while (await ticks.WaitForNextTickAsync(stop)) await FlushAsync(stop, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            using var limit = new CancellationTokenSource(EndLimit);
            await FlushAsync(stop, limit.Token);
        }
    }

    /// <param name="stop">Cancelled when the sink is disposed.</param>
    /// <param name="cancellation">Aborts this flush.</param>
    private async ValueTask FlushAsync(CancellationToken stop, CancellationToken cancellation)
    {
        _server.CloseOnDisconnect(stop);
        string? error = null;
        if (!_server.IsOpen)
        {
            if (_attempted is { } last && _time.GetElapsedTime(last) < ReconnectDelay)
            {
                Drop(TakeGathered().Span.Count((byte)'\n'));
                return;
            }

            _attempted = _time.GetTimestamp();
            error = await _server.OpenAsync(cancellation);
        }

        ReadOnlyMemory<byte> lines = TakeGathered();
        if (error is null && !lines.IsEmpty) (error, lines) = await _server.SendAsync(lines, cancellation);
        if (error is not null) Drop(lines.Span.Count((byte)'\n'));
        if (error is not null && !_isFailing && !stop.IsCancellationRequested)
            TelemetryLog.MetricSinkFailed(_logger, Name, _server.Address, error);
        _isFailing = error is not null;
    }

    private ReadOnlyMemory<byte> TakeGathered()
    {
        lock (_gate)
        {
            ReadOnlyMemory<byte> gathered = _buffer.AsMemory(0, _used);
            (_buffer, _spare, _used) = (_spare, _buffer, 0);
            return gathered;
        }
    }

    private void Drop(int lines) => Interlocked.Add(ref _dropped, lines);
}
