using System.Buffers;
using System.Net;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Serves RPCs on plain connections and on the streams of multiplexed connections. Thread safe; one instance per process and service set.
/// </summary>
public sealed partial class RpcServer : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly IMetrics _metrics;
    private readonly TimerWheel _timers;
    private readonly MemoryPool<byte> _blocks;
    private readonly TimeProvider _time;
    private RpcChannel? _firstChannel;
    private int _channels;
    private int _inFlight;
    private long _rejected;
    private long _nextRejectionLog;

    /// <param name="registry">The methods to serve. The registry is frozen by this call.</param>
    /// <param name="timers">Drives session deadlines; its clock also measures the drain timeout.</param>
    /// <param name="blocks">The pool for session buffers; null for the process-wide pool.</param>
    public RpcServer(
        RpcRegistry registry,
        RpcServerSettings settings,
        TimerWheel timers,
        ILogger logger,
        IMetrics metrics,
        MemoryPool<byte>? blocks = null)
    {
        ArgumentNullException.ThrowIfNull(registry);
        ArgumentNullException.ThrowIfNull(timers);
        registry.Freeze();
        Registry = registry;
        Settings = settings;
        Logger = logger;
        _metrics = metrics;
        _timers = timers;
        _blocks = blocks ?? PinnedBlockPool.Small;
        _time = timers.Time;
        Stopping = _stopping.Token;
    }

    /// <summary>Number of RPCs in flight.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>Number of streams being served, including idle streams.</summary>
    public int Channels => Volatile.Read(ref _channels);

    internal RpcRegistry Registry { get; }

    internal RpcServerSettings Settings { get; }

    internal ILogger Logger { get; }

    internal CancellationToken Stopping { get; }

    /// <summary>Returns the blocking queries that are waiting. Visits every stream.</summary>
    public IReadOnlyList<(IPAddress Caller, string Method)> ListBlockingCalls() =>
        [.. SnapshotChannels().Select(static channel => channel.BlockingCall).OfType<(IPAddress, string)>()];

    /// <summary>Serves one stream until it ends. Starts synchronously on the calling thread, but does not block.</summary>
    internal Task ServeAsync(IRpcStream stream, IPEndPoint remote) => ServeAsync(stream, remote, Settings.Replies.CreateConnectionShare());

    /// <param name="replies">The reply budget of the stream's connection.</param>
    private Task ServeAsync(IRpcStream stream, IPEndPoint remote, SendShare replies)
    {
        var channel = new RpcChannel(this, stream, remote, replies);
        if (Add(channel)) return channel.RunAsync();
        stream.Input.Complete();
        stream.Reset();
        stream.Release();
        return Task.CompletedTask;
    }

    /// <summary>Admits an RPC. Returns false if too many are in flight, in which case the caller must reply with an error.</summary>
    internal bool TryBegin(IPEndPoint remote)
    {
        if (Interlocked.Increment(ref _inFlight) <= Settings.MaxInFlight) return true;
        Interlocked.Decrement(ref _inFlight);
        LogRejection(remote);
        return false;
    }

    internal void End()
    {
        Interlocked.Decrement(ref _inFlight);
        _metrics.IncrCounter(RpcMetricNames.Request);
    }

    internal void OnRequestError(IPEndPoint remote, string error)
    {
        if (error == RpcErrors.EndOfFile) return;
        _metrics.IncrCounter(RpcMetricNames.RequestError);
        RpcLog.RequestError(Logger, remote, error);
    }

    internal void Remove(RpcChannel channel)
    {
        lock (_gate)
        {
            if (channel.Previous is null) _firstChannel = channel.Next;
            else channel.Previous.Next = channel.Next;
            if (channel.Next is not null) channel.Next.Previous = channel.Previous;
            channel.Next = null;
            channel.Previous = null;
            _channels--;
        }
    }

    private bool Add(RpcChannel channel)
    {
        lock (_gate)
        {
            if (IsClosed) return false;
            channel.Next = _firstChannel;
            if (_firstChannel is not null) _firstChannel.Previous = channel;
            _firstChannel = channel;
            _channels++;
            return true;
        }
    }

    /// <summary>Logs a rejected RPC, at most once a second so that an overload does not also flood the log.</summary>
    private void LogRejection(IPEndPoint remote)
    {
        long rejected = Interlocked.Increment(ref _rejected);
        long now = _time.GetTimestamp();
        long next = Volatile.Read(ref _nextRejectionLog);
        if (now < next || Interlocked.CompareExchange(ref _nextRejectionLog, now + _time.TimestampFrequency, next) != next) return;
        RpcLog.Overloaded(Logger, rejected, Settings.MaxInFlight, remote);
    }
}
