using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Wire;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Transport;

/// <summary>An outgoing Raft connection. One loop writes and one reads; both may set deadlines.</summary>
/// <param name="address">The dialed address.</param>
internal sealed class PeerConnection(TcpConnection connection, string address, TimerWheel timers) : TimerEntry, IAsyncDisposable
{
    private static readonly CloseReason TimedOut = new(CloseKind.Timeout, "i/o timeout");

    private readonly RpcMessageReader _reader = new(connection.Input);
    private readonly RequestSender _sender = new(connection);
    private readonly Lock _gate = new();
    private long _writeBy;
    private long _replyDeadline;
    private long _wakeAt;

    public string Address => address;

    public PipeWriter Output => connection.Output;

    public bool IsBroken => connection.CloseReason is not null;

    /// <summary>The state level that the peer reported when the connection was opened.</summary>
    public int PeerLevel { get; set; }

    /// <summary>The tick count of the last <see cref="MarkIdle"/>. Used by the owner of the idle connection.</summary>
    public long IdleSince { get; private set; }

    /// <summary>The reason the connection closed, as text for the log.</summary>
    public string ReasonText => connection.CloseReason?.Text ?? "connection closed";

    public bool HasTimedOut => connection.CloseReason?.Kind == CloseKind.Timeout;

    public void MarkIdle() => IdleSince = timers.Time.GetTickCount();

    /// <summary>Sets a deadline for the current operation, after which the connection is aborted. Null clears the deadline.</summary>
    public void LimitWrite(TimeSpan? limit) => Limit(ref _writeBy, limit);

    /// <inheritdoc cref="LimitWrite"/>
    public void SetReplyTimeout(TimeSpan? limit) => Limit(ref _replyDeadline, limit);

    /// <summary>Sets the reply deadline, unless one is already set.</summary>
    public void BeginReply(TimeSpan limit)
    {
        lock (_gate)
        {
            if (_replyDeadline == 0) Limit(ref _replyDeadline, limit);
        }
    }

    public void Abort(CloseReason reason) => connection.Abort(reason);

    /// <summary>Aborts the connection after a read or write exception. An earlier close reason is preserved.</summary>
    public void Abort(Exception exception) => connection.Abort(CloseReason.FromException(exception));

    /// <inheritdoc cref="RequestSender"/>
    public void Send(Action<PipeWriter> write) => _sender.Send(write);

    /// <summary>Reads the reply to the oldest outstanding request. Throws if the connection breaks.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<PeerCallResult> ReadReplyAsync(RaftRpc rpc)
    {
        (RpcReadStatus status, ReadOnlyMemory<byte> message) = await ReadValueAsync().ConfigureAwait(false);
        if (status == RpcReadStatus.End) return PeerCallResult.NoByte;
        if (status != RpcReadStatus.Message || !ResponseCodec.TryReadError(message.Span, out string error))
            return PeerCallResult.Undecodable;
        _reader.Release();
        (status, message) = await ReadValueAsync().ConfigureAwait(false);
        if (status != RpcReadStatus.Message) return PeerCallResult.Undecodable;
        bool decoded = ResponseCodec.TryRead(rpc, message.Span, out RaftResponse response);
        _reader.Release();
        return decoded ? new PeerCallResult(PeerCallOutcome.Replied, response, error) : PeerCallResult.Undecodable;
    }

    public async ValueTask DisposeAsync()
    {
        await _sender.StopAsync().ConfigureAwait(false);
        timers.Cancel(this);
        _reader.Close();
        await connection.DisposeAsync().ConfigureAwait(false);
    }

    protected override void OnTimer()
    {
        lock (_gate)
        {
            long next = Next();
            long now = timers.Time.GetTickCount();
            _wakeAt = next > now ? next : 0;
            if (next == 0) return;
            if (next > now)
            {
                timers.Schedule(this, TimeSpan.FromMilliseconds(next - now));
                return;
            }
        }

        connection.Abort(TimedOut);
    }

    /// <summary>
    /// Sets or clears a deadline. The timer is only ever moved earlier; a cleared or extended deadline is detected when the timer fires.
    /// </summary>
    private void Limit(ref long deadline, TimeSpan? limit)
    {
        lock (_gate)
        {
            if (limit is not { } wait)
            {
                deadline = 0;
                return;
            }

            deadline = timers.Time.GetTickCount() + (long)wait.TotalMilliseconds;
            if (_wakeAt != 0 && _wakeAt <= deadline) return;
            _wakeAt = deadline;
            timers.Schedule(this, wait);
        }
    }

    private long Next() => _writeBy == 0 || (_replyDeadline != 0 && _replyDeadline < _writeBy) ? _replyDeadline : _writeBy;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<(RpcReadStatus Status, ReadOnlyMemory<byte> Message)> ReadValueAsync()
    {
        RpcReadStatus status;
        ReadOnlyMemory<byte> message;
        while ((status = _reader.Read(RaftWire.ReplyBytesMax, out message)) == RpcReadStatus.NeedMore)
        {
            _reader.Accept(await connection.Input.ReadAsync().ConfigureAwait(false));
        }

        return (status, message);
    }
}

internal enum PeerCallOutcome
{
    /// <summary>The connection closed before any byte of the reply arrived.</summary>
    NoByte,

    /// <summary>The received bytes are not a valid reply.</summary>
    Undecodable,
    Replied,
}

/// <param name="Error">The peer's error message, empty for none.</param>
internal readonly record struct PeerCallResult(PeerCallOutcome Kind, RaftResponse? Response, string Error)
{
    public static readonly PeerCallResult NoByte = new(PeerCallOutcome.NoByte, null, "EOF");
    public static readonly PeerCallResult Undecodable = new(PeerCallOutcome.Undecodable, null, "reply cannot be decoded");
}
