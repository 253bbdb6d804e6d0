using System.Runtime.InteropServices;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>
/// The only writer of the log. Runs on a dedicated thread because fsync blocks. Everything queued during one fsync is made durable by the
/// next (group commit).
/// </summary>
internal sealed class LogWriter
{
    /// <summary>A write that takes longer is logged.</summary>
    private const double SlowSyncMilliseconds = 1000;

    private static readonly TimeSpan s_slowSyncLogInterval = TimeSpan.FromSeconds(10);

    private readonly ILogStore _log;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LogThrottle _slowSyncs;
    private readonly RaftMetrics _metrics;
    private readonly Action<WriteSettled> _settled;
    private readonly Thread _thread;
    private readonly object _lock = new();
    private Batch _queued = new();
    private Batch _spare = new();
    private ulong _truncateTo;
    private int _failedGeneration = -1;
    private volatile bool _isLeader;
    private bool _waiting;
    private bool _stopping;

    /// <param name="settled">Called on the writer's thread after each write, in order.</param>
    public LogWriter(ILogStore log, RaftMetrics metrics, TimeProvider time, ILogger logger, Action<WriteSettled> settled)
    {
        _log = log;
        _metrics = metrics;
        _time = time;
        _logger = logger;
        _slowSyncs = LogThrottle.OncePer(s_slowSyncLogInterval, time);
        _settled = settled;
        _thread = new Thread(Run) { IsBackground = true, Name = "raft-log-writer" };
    }

    /// <summary>Whether this server is the leader. Only affects metrics.</summary>
    public bool IsLeader
    {
        set => _isLeader = value;
    }

    public void Start()
    {
        DedicatedWork.Start();
        _thread.Start();
    }

    /// <summary>Queues the log write in a core output.</summary>
    public void Enqueue(RaftOutput output)
    {
        lock (_lock)
        {
            // This write builds on a failed write that the core had not been notified of yet.
            if (output.WriteGeneration <= _failedGeneration) return;
            if (output.ResetLog)
            {
                // The new log may start below the old log's pending truncation index.
                _queued.Reset();
                _truncateTo = 0;
            }

            if (output.HardState is { } hardState) _queued.HardState = hardState;
            _queued.Entries.AddRange(output.Entries);
            _queued.LastId = output.WriteId;
            _queued.Generation = output.WriteGeneration;
            Signal();
        }
    }

    /// <summary>Queues the removal of the oldest entries, up to and including <paramref name="index"/>.</summary>
    public void TruncateHead(ulong index)
    {
        lock (_lock)
        {
            _truncateTo = Math.Max(_truncateTo, index);
            Signal();
        }
    }

    /// <summary>Writes everything queued and stops the thread.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _stopping = true;
            Signal();
        }

        if (_thread.ThreadState.HasFlag(System.Threading.ThreadState.Unstarted)) return;
        _thread.Join();
    }

    private void Signal()
    {
        if (!_waiting) return;
        _waiting = false;
        DedicatedWork.Start();
        Monitor.Pulse(_lock);
    }

    private void Run()
    {
        while (true)
        {
            Batch batch;
            ulong truncateTo;
            lock (_lock)
            {
                while (_queued.IsEmpty && _truncateTo == 0 && !_stopping)
                {
                    _waiting = true;
                    DedicatedWork.Finish();
                    Monitor.Wait(_lock);
                }

                if (_queued.IsEmpty && _truncateTo == 0) break;
                batch = _queued;
                _queued = _spare;
                _spare = batch;
                truncateTo = _truncateTo;
                _truncateTo = 0;
            }

            if (!batch.IsEmpty) Write(batch);
            batch.Clear();
            if (truncateTo > 0) Truncate(truncateTo);
        }

        DedicatedWork.Finish();
    }

    private void Write(Batch batch)
    {
        long start = _time.GetTimestamp();
        try
        {
            if (batch.ResetFirst) _log.Reset();
            if (batch.HardState is { } hardState) _log.SetHardState(hardState);
            AppendRuns(CollectionsMarshal.AsSpan(batch.Entries));
            _log.Sync();
        }
        catch (Exception e)
        {
            Log.WriteFailed(_logger, e.Message, e is IOException ? null : e);
            lock (_lock)
            {
                _failedGeneration = batch.Generation;
                _queued.Clear();
            }

            _settled(new WriteSettled(batch.LastId, batch.Generation, e.Message));
            return;
        }

        double milliseconds = _time.GetElapsedTime(start).TotalMilliseconds;
        if (milliseconds > SlowSyncMilliseconds && _slowSyncs.ShouldLog()) Log.SyncSlow(_logger, (long)milliseconds, batch.Entries.Count);
        if (batch.Entries.Count > 0) _metrics.LogSync.Record(milliseconds);
        if (_isLeader && batch.Entries.Count > 0)
        {
            _metrics.DispatchLog.Record(milliseconds);
            _metrics.DispatchNumLogs.Record(batch.Entries.Count);
        }

        _settled(new WriteSettled(batch.LastId, batch.Generation, null));
    }

    /// <summary>Appends the batch in runs of consecutive entries. A run that starts at an earlier index replaces the tail.</summary>
    private void AppendRuns(ReadOnlySpan<LogEntry> entries)
    {
        while (!entries.IsEmpty)
        {
            int length = 1;
            while (length < entries.Length && entries[length].Index == entries[length - 1].Index + 1) length++;
            // Only a snapshot that replaced the log leaves a gap; a crash or a failed write may have undone that log reset.
            if (_log.LastIndex != 0 && entries[0].Index > _log.LastIndex + 1) _log.Reset();
            _log.Append(entries[..length]);
            entries = entries[length..];
        }
    }

    private void Truncate(ulong index)
    {
        try
        {
            _log.TruncateHead(index);
            _log.Sync();
        }
        catch (IOException e)
        {
            // The entries stay until the next snapshot removes them.
            Log.TruncateFailed(_logger, index, e.Message);
        }
    }

    private sealed class Batch
    {
        public List<LogEntry> Entries { get; } = [];

        public HardState? HardState { get; set; }

        public bool ResetFirst { get; private set; }

        public long LastId { get; set; }

        public int Generation { get; set; }

        public bool IsEmpty => LastId == 0;

        /// <summary>Restarts the log, discarding the entries queued so far.</summary>
        public void Reset()
        {
            Entries.Clear();
            ResetFirst = true;
        }

        public void Clear()
        {
            Entries.Clear();
            HardState = null;
            ResetFirst = false;
            LastId = 0;
        }
    }
}

/// <summary>The result of a write.</summary>
/// <param name="id">ID of the newest write in the batch.</param>
/// <param name="generation">Generation of the writes.</param>
/// <param name="error">
/// Null if the batch is durable. Otherwise the reason why neither the batch nor later writes of its generation were written.
/// </param>
internal sealed class WriteSettled(long id, int generation, string? error) : LoopItem
{
    public long Id => id;

    public int Generation => generation;

    public string? Error => error;
}
