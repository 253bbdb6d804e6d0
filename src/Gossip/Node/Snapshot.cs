using System.Diagnostics;
using System.Net;
using System.Text;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip.Node;

/// <summary>
/// The Serf snapshot, which persists members and Lamport clocks across restarts. Each change appends a line; the file is flushed twice a
/// second and compacted when it grows too large. Methods are called on the loop and only record the change; a work queue writes the file. A
/// failed write is logged and retried.
/// </summary>
internal sealed class Snapshot : IAsyncDisposable
{
    private const int BytesMin = 128 * 1024;
    private const int BytesPerNode = 2 * 128;
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Backoff before the file is rewritten after an error.</summary>
    private static readonly TimeSpan s_repairInterval = TimeSpan.FromSeconds(30);

    private readonly string _path;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly IMetrics _metrics;

    /// <summary>Guards the recorded changes. Must be held only briefly, because it blocks the loop.</summary>
    private readonly Lock _noteGate = new();

    /// <summary>Serializes all access to the file.</summary>
    private readonly WorkQueue _queue = new("gossip-snapshot");
    private readonly CoalescedWork _write;

    private readonly SnapshotContent _content = new();
    private readonly SnapshotFile _file;
    private readonly StringBuilder _pending = new();
    private readonly ITimer _timer;
    private LamportTimes _clocks;
    private LamportTimes _writtenClocks;
    private bool _hasRecordedPeer;
    private bool _hasLeft;
    private volatile bool _isBroken;
    private bool _isClosed;
    private long? _rejectedAt;

    private Snapshot(string path, bool rejoinAfterLeave, ILogger logger, TimeProvider time, IMetrics metrics)
    {
        _path = path;
        _logger = logger;
        _time = time;
        _metrics = metrics;
        int skipped = 0;
        _file = SnapshotFile.Open(path, line =>
        {
            if (!_content.TryTake(line, rejoinAfterLeave)) skipped++;
        });
        if (skipped > 0) Log.SnapshotLinesSkipped(logger, path, skipped);
        Clocks = _content.Clocks;
        _clocks = _writtenClocks = Clocks;
        Previous = [.. _content.Alive];
        _write = new CoalescedWork(_queue, () => Write(sync: false));
        _timer = time.CreateTimer(static snapshot => ((Snapshot)snapshot!).OnTimer(), this, s_interval, s_interval);
    }

    /// <summary>Lamport clocks from the previous run; zero if there was none.</summary>
    public LamportTimes Clocks { get; }

    /// <summary>Members known in the previous run.</summary>
    public IReadOnlyList<KeyValuePair<string, IPEndPoint>> Previous { get; }

    private bool IsRepairDue => _rejectedAt is not { } rejectedAt || _time.GetElapsedTime(rejectedAt) >= s_repairInterval;

    /// <summary>Replays the snapshot file, if it exists, and opens it for appending.</summary>
    /// <param name="rejoinAfterLeave">Whether to ignore a leave recorded in the file.</param>
    /// <exception cref="IOException">The file cannot be read or written.</exception>
    public static Snapshot Open(string path, bool rejoinAfterLeave, ILogger logger, TimeProvider? time = null, IMetrics? metrics = null) =>
        new(path, rejoinAfterLeave, logger, time ?? TimeProvider.System, metrics ?? NoMetrics.Instance);

    /// <summary>Records a member. The first peer is written immediately: a node that crashes without one cannot rejoin.</summary>
    public void Alive(string name, IPEndPoint address)
    {
        lock (_noteGate)
        {
            Note(_content.SetAlive(name, address));
            // One of the members is the local node.
            if (_hasRecordedPeer || _content.Alive.Count < 2) return;
            _hasRecordedPeer = true;
        }

        _write.Request();
    }

    public void NotAlive(string name)
    {
        lock (_noteGate) Note(_content.SetNotAlive(name));
    }

    /// <summary>Records the clocks. Only those that have advanced are written.</summary>
    public void NoteClocks(LamportTimes clocks)
    {
        if (clocks == _clocks) return;
        lock (_noteGate) _clocks = clocks;
    }

    /// <summary>Records a graceful leave, which drops the members; only clocks are written afterwards. Completes after the fsync.</summary>
    public Task LeaveAsync()
    {
        lock (_noteGate)
        {
            Note("leave\n");
            _hasLeft = true;
        }

        return _queue.RunAsync(() => Write(sync: true));
    }

    /// <summary>Completes when all currently queued writes have finished.</summary>
    public Task WaitForWritesAsync() => _queue.RunAsync(static () => true);

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        await _queue.RunAsync(() =>
        {
            Write(sync: true);
            _isClosed = true;
            _file.Dispose();
        });
    }

    private void Note(string line)
    {
        // If the buffer is full, drop the line and rewrite the whole file later. Only a leave is always buffered.
        if (!_hasLeft && (_pending.Length < BytesMin || line is "leave\n")) _pending.Append(line);
        else if (!_hasLeft) _isBroken = true;
    }

    private void OnTimer()
    {
        lock (_noteGate)
        {
            if (_pending.Length == 0 && _clocks == _writtenClocks && !_isBroken) return;
        }

        _write.Request();
    }

    private void Write(bool sync)
    {
        if (_isClosed) return;
        try
        {
            if (_isBroken)
            {
                // An fsync alone cannot repair the file, so a caller that needs durability skips the backoff.
                if (sync || IsRepairDue) Repair();
                return;
            }

            Append();
            if (sync) _file.Sync();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _isBroken = true;
            _rejectedAt = _time.GetTimestamp();
            Log.SnapshotFailed(_logger, _path, GoErrors.Reason(exception));
        }
    }

    private void Append()
    {
        string lines;
        bool hasLeft;
        int alive;
        lock (_noteGate)
        {
            _pending.Append(_content.SetClocks(_clocks));
            _writtenClocks = _clocks;
            lines = _pending.ToString();
            _pending.Clear();
            hasLeft = _hasLeft;
            alive = _content.Alive.Count;
        }

        if (lines.Length > 0)
        {
            long start = Stopwatch.GetTimestamp();
            _file.Append(lines);
            _metrics.MeasureSince("serf.snapshot.appendLine", start);
        }

        if (!hasLeft && _file.Length > Math.Max(BytesMin, (long)BytesPerNode * alive)) Rewrite();
    }

    /// <summary>Rewrites and syncs the whole file after lines were lost.</summary>
    private void Repair()
    {
        Rewrite();
        _isBroken = false;
        _rejectedAt = null;
    }

    private void Rewrite()
    {
        string lines;
        lock (_noteGate)
        {
            _content.SetClocks(_clocks);
            lines = _hasLeft ? $"{_content}leave\n" : _content.ToString();
            _pending.Clear();
        }

        long start = Stopwatch.GetTimestamp();
        _file.Replace(lines);
        _metrics.MeasureSince("serf.snapshot.compact", start);
    }
}
