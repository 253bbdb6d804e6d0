using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Packets;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Gossip.Wire.Streams;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip.Node;

/// <summary>
/// The event loop that owns the gossip core. It runs when datagrams arrive, another thread queues work, or a deadline expires. The loop,
/// its UDP socket and its timer share a dedicated poller thread, so probes and acks never wait for the thread pool. In this folder, "on the
/// loop" means inside <see cref="Execute"/>.
/// </summary>
internal sealed partial class NodeLoop : IThreadPoolWorkItem, IAsyncDisposable
{
    private const int Idle = 0;
    private const int Pending = 1;
    private const int Running = 2;

    /// <summary>Maximum consecutive batches received before queued work and deadlines are handled.</summary>
    private const int BatchesPerTurn = 8;

    /// <summary>Backoff after an unexpected exception, which may recur immediately.</summary>
    private static readonly TimeSpan ErrorBackoff = TimeSpan.FromMilliseconds(100);

    private readonly GossipNodeOptions _options;
    private readonly ILogger _logger;
    private readonly NodeMetrics _metrics;
    private readonly IDatagramEndpoint _endpoint;
    private readonly WireSettings _wire;
    private readonly GossipCipher? _cipher;
    private readonly PacketReader _reader;
    private readonly PacketWriter _writer;
    private readonly StreamMessageWriter _streamWriter;
    private readonly PacketSender _sender;
    private readonly DecodeScratch _scratch = new();
    private readonly StateEncoder _stateEncoder;
    private readonly GossipCore _core;
    private readonly LoopInbox _inbox;
    private readonly PoolPolicy _policy;
    private readonly DatagramBatch _batch = new(PinnedBlockPool.Large);
    private readonly CancellationTokenSource _stop = new();
    private readonly TcpDialer _dialer;
    private readonly Snapshot? _snapshot;
    private readonly SocketPoller _poller;
    private readonly IDisposable _arrivals;
    private readonly ITimer _timer;
    private readonly Action _wake;
    private readonly TimeProvider _time;
    private readonly long _start;
    private readonly LoopCall<bool> _entry;
    private TimeSpan _timerDue = TimeSpan.MaxValue;
    private int _timerFired;
    private int _runState;
    private int _disposed;
    private volatile bool _stopped;
    private MemberList _members = [];

    public NodeLoop(GossipNodeOptions options, GossipCoreSettings settings, IDatagramEndpoint endpoint, Snapshot? snapshot, ILogger logger)
    {
        _options = options;
        _time = options.Network.Time;
        _start = _time.GetTimestamp();
        _logger = logger;
        _metrics = new NodeMetrics(options.Metrics, _time);
        _endpoint = endpoint;
        _snapshot = snapshot;
        _wake = Wake;
        _inbox = new LoopInbox(_wake);
        _policy = new PoolPolicy(options.Admission, logger);
        _wire = new WireSettings
        {
            Keyring = options.Keyring,
            VerifyIncoming = options.VerifyIncoming,
            VerifyOutgoing = options.VerifyOutgoing,
        };
        _cipher = NewCipher();
        _reader = new PacketReader(_wire, _cipher);
        _writer = new PacketWriter(_wire, _cipher);
        _streamWriter = new StreamMessageWriter(_wire, _cipher);
        _sender = new PacketSender(endpoint, _wake);
        _dialer = new TcpDialer(pool: PinnedBlockPool.Small) { Network = options.Network, Timeout = options.Swim.StreamTimeout };
        _events = new PoolEventQueue(options.EventsMax, logger);
        _core = new GossipCore(settings, GossipCodec.Instance, _policy, this)
        {
            PacketOverhead = _wire.PacketOverhead,
        };
        _stateEncoder = new StateEncoder(_core, _inbox, _wire);
        _entry = new LoopCall<bool>(Enter);
        _poller = new SocketPoller("gossip");
        _timer = _poller.CreateTimer(OnTimer, _time);
        // Must come last: the loop may run as soon as the socket is watched.
        _arrivals = endpoint.Watch(_poller, _wake);
    }

    public TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>All members, as of the last change. Safe to read from any thread.</summary>
    public MemberList Members
    {
        get => Volatile.Read(ref _members);
        private set => Volatile.Write(ref _members, value);
    }

    /// <summary>Schedules the loop to run. Thread safe.</summary>
    public void Wake()
    {
        if (Interlocked.Exchange(ref _runState, Pending) != Idle) return;
        if (SocketPoller.Current != _poller || !WorkBatch.TryDefer(this)) _poller.Post(this);
    }

    /// <summary>
    /// Runs a function on the loop and returns its result or exception. The task is cancelled if the node stops first. Thread safe.
    /// </summary>
    /// <exception cref="IOException">The node is overloaded.</exception>
    public Task<T> OnLoop<T>(Func<T> work)
    {
        var call = new LoopCall<T>(work);
        _inbox.Call(call);
        return call.Task;
    }

    public void Execute()
    {
        Volatile.Write(ref _runState, Running);
        Interlocked.MemoryBarrier();
        try
        {
            if (!_stopped) Turn();
        }
        catch (Exception exception) when (!_stopped)
        {
            // A bug triggered by one message must not stop the node permanently or make the loop spin.
            Log.LoopFailed(_logger, exception);
            _timerDue = TimeSpan.Zero;
            _timer.Change(ErrorBackoff, Timeout.InfiniteTimeSpan);
        }

        if (Interlocked.CompareExchange(ref _runState, Idle, Running) != Running) _poller.Post(this);
    }

    /// <summary>Stops the loop and waits until it is no longer running the core. Pending commands are cancelled.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0) return;
        var left = new LoopCall<bool>(Leave);
        _inbox.Add(left);
        await left.Task;
        _inbox.Close();
        await _stop.CancelAsync();
        await _timer.DisposeAsync();
        _arrivals.Dispose();
        _poller.Dispose();
        _endpoint.Dispose();
        _batch.Dispose();
        _sender.Dispose();
        if (_snapshot is not null) await _snapshot.DisposeAsync();
        _cipher?.Dispose();
        _events.Complete();
    }

    public GossipCipher? NewCipher() => _wire.Keyring is { } keyring ? new GossipCipher(keyring) : null;

    private bool Leave()
    {
        _stopped = true;
        _sender.Flush();
        CancelAll();
        _stateEncoder.Cancel();
        return true;
    }

    private void Turn()
    {
        // Packets may already be queued in the socket. The local node must become the first member before they are handled.
        if (!_entry.Task.IsCompleted) _entry.Run();
        Receive();
        RunInbox();
        if (_stopped) return;
        if (_core.NextDeadline is { } due && due <= Now) _core.Tick(Now);
        RespondToKeyQueries();
        _snapshot?.NoteClocks(_core.Clocks);
        Flush();
        PlanTimer();
    }

    private void Receive()
    {
        for (int i = 0; i < BatchesPerTurn; i++)
        {
            // A partial batch means the socket is drained; the poller will signal the next datagram.
            if (ReceiveBatch() < _batch.Capacity) return;
        }

        Wake();
    }

    private int ReceiveBatch()
    {
        int count = _endpoint.Receive(_batch);
        if (count == 0) return 0;
        TakeBatch();
        RespondToKeyQueries();
        Flush();
        return count;
    }

    /// <summary>Runs queued work, yielding to newly arrived datagrams because some need a timely reply.</summary>
    private void RunInbox()
    {
        while (!_stopped && _inbox.TryTake(out ILoopWork? work))
        {
            work.Run();
            if (_stopped || ReceiveBatch() == 0) continue;
            Wake();
            return;
        }
    }

    /// <summary>Sends the queued packets and reports failed pings to the core, which may queue more packets.</summary>
    private void Flush()
    {
        _sender.Flush();
        while (_sender.TryTakeUnsentPing(out uint seqNo, out bool isLocalError))
        {
            _core.OnPingNotSent(Now, seqNo, isLocalError);
            _sender.Flush();
        }

        _metrics.OnPacketsSent();
    }

    private void OnTimer()
    {
        Volatile.Write(ref _timerFired, 1);
        Wake();
    }

    /// <summary>
    /// Reschedules the timer if it would fire too late. A timer that fires early, due to rounding or a removed deadline, is rearmed when
    /// it fires.
    /// </summary>
    private void PlanTimer()
    {
        if (Interlocked.Exchange(ref _timerFired, 0) != 0) _timerDue = TimeSpan.MaxValue;
        TimeSpan due = _core.NextDeadline ?? TimeSpan.MaxValue;
        if (due >= _timerDue) return;
        _timerDue = due;
        double wait = Math.Clamp(Math.Ceiling((due - Now).TotalMilliseconds), 1, int.MaxValue);
        _timer.Change(TimeSpan.FromMilliseconds(wait), Timeout.InfiniteTimeSpan);
    }
}
