using System.Net;
using System.Text;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip.Node;

/// <summary>
/// The file that keeps members and clocks between runs: a line for each change, written twice a second, and rewritten when it has
/// become too long. Methods are called on the loop and only record the change; a work queue writes the file. A failed write
/// is logged and retried.
/// </summary>
internal sealed class Snapshot : IAsyncDisposable
{
    private const int BytesMin = 128 * 1024;
    private const int BytesPerNode = 2 * 128;
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Pause before the whole file is written again after an error.</summary>
    private static readonly TimeSpan s_repairInterval = TimeSpan.FromSeconds(30);

    private readonly string _path;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;

    /// <summary>Guards what is noted; held for moments only, because the loop waits for it.</summary>
    private readonly Lock _noteGate = new();

    /// <summary>Owns the file.</summary>
    private readonly WorkQueue _queue = new("gossip-snapshot");
    private readonly CoalescedWork _write;

    private readonly SnapshotContent _content = new();
    private readonly SnapshotFile _file;
    private readonly StringBuilder _pending = new();
    private readonly ITimer _timer;
    private LamportTimes _clocks;
    private LamportTimes _writtenClocks;
    private bool _hasLeft;
    private volatile bool _isBroken;
    private bool _isClosed;
    private long? _refusedAt;

    private Snapshot(string path, bool rejoinAfterLeave, ILogger logger, TimeProvider time)
    {
        _path = path;
        _logger = logger;
        _time = time;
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

    /// <summary>Clocks of the run before; zero without one.</summary>
    public LamportTimes Clocks { get; }

    /// <summary>Members of the run before.</summary>
    public IReadOnlyList<KeyValuePair<string, IPEndPoint>> Previous { get; }

    private bool IsRepairDue => _refusedAt is not { } refusedAt || _time.GetElapsedTime(refusedAt) >= s_repairInterval;

    /// <summary>Reads the file, if there is one, and goes on with it.</summary>
    /// <param name="rejoinAfterLeave">A departure in the file does not count.</param>
    /// <exception cref="IOException">The file cannot be read or written.</exception>
    public static Snapshot Open(string path, bool rejoinAfterLeave, ILogger logger, TimeProvider? time = null) =>
        new(path, rejoinAfterLeave, logger, time ?? TimeProvider.System);

    public void Alive(string name, IPEndPoint address)
    {
        lock (_noteGate) Note(_content.SetAlive(name, address));
    }

    public void NotAlive(string name)
    {
        lock (_noteGate) Note(_content.SetNotAlive(name));
    }

    /// <summary>Notes the clocks; those that have grown are written.</summary>
    public void NoteClocks(LamportTimes clocks)
    {
        if (clocks == _clocks) return;
        lock (_noteGate) _clocks = clocks;
    }

    /// <summary>
    /// The pool was left gracefully: members are dropped, and only clocks are written from now on. Completes after the sync.
    /// </summary>
    public Task LeaveAsync()
    {
        lock (_noteGate)
        {
            Note("leave\n");
            _hasLeft = true;
        }

        return _queue.RunAsync(() => Write(sync: true));
    }

    /// <summary>Completes when the writes that are queued now have ended.</summary>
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
        // After a failed write the whole file is written again later, and only a leave has to wait for that.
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
                // A sync cannot repair the file, so a caller that needs one does not wait for the backoff.
                if (sync || IsRepairDue) Repair();
                return;
            }

            Append();
            if (sync) _file.Sync();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _isBroken = true;
            _refusedAt = _time.GetTimestamp();
            Log.SnapshotFailed(_logger, _path, FileErrorText.Of(exception));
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

        if (lines.Length > 0) _file.Append(lines);
        if (!hasLeft && _file.Length > Math.Max(BytesMin, (long)BytesPerNode * alive)) Rewrite();
    }

    /// <summary>Lines are missing in the file, so the whole file is rewritten and synced.</summary>
    private void Repair()
    {
        Rewrite();
        _isBroken = false;
        _refusedAt = null;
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

        _file.Replace(lines);
    }
}
