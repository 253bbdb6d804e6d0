using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Net.Platform.Portable;

/// <summary>
/// Waits for a few sockets with <c>Socket.Select</c>. A socket is reported for as long as it has unread data, and its end is not reported.
/// A duplex socket is reported once per request.
/// </summary>
internal sealed class SelectEvents : ISocketEvents
{
    private const int TimeoutMaxMs = int.MaxValue / 1000;

    private readonly Lock _gate = new();
    private readonly Dictionary<Socket, Interest> _sockets = [];
    private readonly List<Socket> _readable = [];
    private readonly List<Socket> _writable = [];

    /// <summary>Windows reports a failed connect only here.</summary>
    private readonly List<Socket> _failed = [];
    private readonly List<ulong> _events = [];

    /// <summary>A loopback socket that is connected to itself, and so receives only its own datagrams. One of them ends a wait.</summary>
    private readonly Socket _alarm;
    private bool _isInterrupted;

    /// <exception cref="IOException">The socket for interruptions cannot be opened.</exception>
    public SelectEvents()
    {
        try
        {
            _alarm = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            _alarm.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            _alarm.Connect(_alarm.LocalEndPoint!);
            _alarm.Blocking = false;
        }
        catch (SocketException ex)
        {
            _alarm?.Dispose();
            throw new IOException($"cannot open a loopback socket: {ex.Message}", ex);
        }

        _sockets[_alarm] = new Interest(0, isDuplex: false);
    }

    public void Add(Socket socket, ulong tag)
    {
        lock (_gate) _sockets[socket] = new Interest(tag, isDuplex: false);
        Interrupt();
    }

    public void AddDuplex(Socket socket, ulong tag)
    {
        lock (_gate) _sockets[socket] = new Interest(tag, isDuplex: true);
    }

    public bool Request(Socket socket, SelectMode direction)
    {
        lock (_gate)
        {
            if (!_sockets.TryGetValue(socket, out Interest? interest)) return false;
            if (direction == SelectMode.SelectRead) interest.Reads = true;
            else interest.Writes = true;
            return true;
        }
    }

    public void Remove(Socket socket)
    {
        lock (_gate) _sockets.Remove(socket);
        // A socket cannot be closed while a wait uses it.
        Interrupt();
    }

    public int Wait(int timeoutMs)
    {
        ListInterests();
        try
        {
            Socket.Select(_readable, _writable, _failed, timeoutMs < 0 ? -1 : Math.Min(timeoutMs, TimeoutMaxMs) * 1000);
        }
        catch (Exception ex) when (ex is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.NotSocket })
        {
            // A socket has just been closed; the next wait omits it.
            return 0;
        }

        lock (_gate)
        {
            _events.Clear();
            Report(_readable);
            Report(_writable);
            Report(_failed);
        }

        return _events.Count;
    }

    public (ulong Tag, bool HasEnded) EventAt(int index) => (_events[index], false);

    public void Interrupt()
    {
        lock (_gate)
        {
            if (_isInterrupted) return;
            _alarm.Send([0]);
            _isInterrupted = true;
        }
    }

    public void Dispose()
    {
        // Later interruptions do nothing.
        lock (_gate) _isInterrupted = true;
        _alarm.Dispose();
    }

    private void ListInterests()
    {
        _readable.Clear();
        _writable.Clear();
        _failed.Clear();
        lock (_gate)
        {
            foreach ((Socket socket, Interest interest) in _sockets)
            {
                if (socket.SafeHandle.IsClosed) continue;
                if (interest.Reads) _readable.Add(socket);
                if (interest.Writes) _writable.Add(socket);
            }
        }

        _failed.AddRange(_writable);
    }

    private void Report(List<Socket> ready)
    {
        foreach (Socket socket in ready)
        {
            if (socket == _alarm) ResetAlarm();
            if (!_sockets.TryGetValue(socket, out Interest? interest)) continue;
            if (interest.IsDuplex) (interest.Reads, interest.Writes) = (false, false);
            _events.Add(interest.Tag);
        }
    }

    private void ResetAlarm()
    {
        _alarm.Receive(stackalloc byte[1], SocketFlags.None, out _);
        _isInterrupted = false;
    }

    /// <summary>The directions in which a socket is waited for.</summary>
    private sealed class Interest(ulong tag, bool isDuplex)
    {
        public ulong Tag => tag;

        public bool IsDuplex { get; } = isDuplex;

        public bool Reads { get; set; } = !isDuplex;

        public bool Writes { get; set; }
    }
}
