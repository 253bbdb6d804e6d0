using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// Tracks an accepted connection from its first byte until it closes. Until a handler takes over, a deadline applies (this object is the
/// timer entry), and bytes are read from the socket one at a time without buffering.
/// </summary>
internal sealed class AcceptedConnection(ITcpSocket socket, TimerWheel timers) : TimerEntry, IAsyncDisposable
{
    private readonly byte[] _byte = new byte[1];
    private CloseReason? _reason;
    private bool _hasSentData;
    private TcpConnection? _connection;
    private TimeSpan _deadlineLimit;
    private long _deadlineStart;

    public ITcpSocket Socket => socket;

    public IPEndPoint Remote { get; } = socket.RemoteEndPoint;

    /// <summary>Whether the connection comes from a server's address, so that its handshake waits for no client.</summary>
    public bool HasPriority { get; set; }

    /// <summary>The reason the connection was or will be closed; null while it is open.</summary>
    public CloseReason? Reason => Volatile.Read(ref _connection)?.CloseReason ?? Volatile.Read(ref _reason);

    /// <summary>Starts the deadline for the peer's next step. Zero or less means no deadline.</summary>
    public void StartDeadline(TimeSpan limit)
    {
        if (limit <= TimeSpan.Zero) return;
        (_deadlineLimit, _deadlineStart) = (limit, timers.Time.GetTimestamp());
        timers.Schedule(this, limit);
    }

    public void EndDeadline() => timers.Cancel(this);

    /// <summary>Stops the deadline while the peer waits for this server. Returns the limit that continues the deadline.</summary>
    public TimeSpan SuspendDeadline()
    {
        if (!timers.Cancel(this)) return TimeSpan.Zero;
        TimeSpan left = _deadlineLimit - timers.Time.GetElapsedTime(_deadlineStart);
        return left > TimeSpan.Zero ? left : TimerWheel.Resolution;
    }

    /// <summary>Returns true if the peer has closed the connection and all its data has been read.</summary>
    public bool IsAtEnd() => socket.Native is { } native && native.Poll(0, SelectMode.SelectRead) && native.Available == 0;

    /// <summary>Peeks at the next byte; returns -1 at EOF.</summary>
    public async ValueTask<int> PeekAsync() => Noted(await socket.ReceiveAsync(_byte.AsMemory(), SocketFlags.Peek));

    /// <summary>Reads exactly one byte; returns -1 at EOF.</summary>
    public async ValueTask<int> ReadAsync() => Noted(await socket.ReceiveAsync(_byte.AsMemory(), SocketFlags.None));

    /// <summary>Reads one byte from the TLS stream; returns -1 at EOF.</summary>
    public async ValueTask<int> ReadAsync(Stream tls) => await tls.ReadAsync(_byte.AsMemory()) == 0 ? -1 : _byte[0];

    /// <summary>Attaches the connection, which later closes and aborts act on instead of the socket.</summary>
    public void Attach(TcpConnection connection)
    {
        Volatile.Write(ref _connection, connection);
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _reason) is { } reason) connection.Abort(reason);
    }

    /// <summary>Records the close reason. The owner must still close the connection.</summary>
    public void Note(CloseReason reason) => Interlocked.CompareExchange(ref _reason, reason, null);

    /// <summary>Aborts the connection. Thread safe; the first reason wins.</summary>
    public void Abort(CloseReason reason)
    {
        Note(reason);
        if (Volatile.Read(ref _connection) is { } connection) connection.Abort(reason);
        else socket.Abort();
    }

    public ValueTask DisposeAsync()
    {
        EndDeadline();
        if (_connection is not null) return _connection.DisposeAsync();
        socket.Dispose();
        return default;
    }

    /// <summary>Handles the deadline. As in Consul, a peer that has sent nothing sees EOF; any other peer gets a reset.</summary>
    protected internal override void OnTimer()
    {
        if (Volatile.Read(ref _hasSentData))
        {
            Abort(CloseReason.HandshakeTimeout);
            return;
        }

        Note(CloseReason.HandshakeTimeout);
        try
        {
            // Closing with a read pending would send a reset. Shutdown ends the read, and its caller then closes the socket.
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            // The connection is already closed.
        }
    }

    private int Noted(int count)
    {
        Volatile.Write(ref _hasSentData, true);
        return count == 0 ? -1 : _byte[0];
    }
}
