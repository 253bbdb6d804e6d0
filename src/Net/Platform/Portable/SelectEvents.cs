using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Net.Platform.Portable;

/// <summary>
/// Waits for a few sockets with <c>Socket.Select</c>. A socket is reported for as long as it has unread data, and its end is not reported.
/// </summary>
internal sealed class SelectEvents : ISocketEvents
{
    private const int TimeoutMaxMs = int.MaxValue / 1000;

    private readonly Lock _gate = new();
    private readonly Dictionary<Socket, ulong> _tags = [];
    private readonly List<Socket> _ready = [];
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

        _tags[_alarm] = 0;
    }

    public void Add(Socket socket, ulong tag)
    {
        lock (_gate) _tags[socket] = tag;
        Interrupt();
    }

    public void Remove(Socket socket)
    {
        lock (_gate) _tags.Remove(socket);
        // A socket cannot be closed while a wait uses it.
        Interrupt();
    }

    public int Wait(int timeoutMs)
    {
        _ready.Clear();
        _events.Clear();
        lock (_gate)
        {
            foreach (Socket socket in _tags.Keys)
            {
                if (!socket.SafeHandle.IsClosed) _ready.Add(socket);
            }
        }

        try
        {
            Socket.Select(_ready, null, null, timeoutMs < 0 ? -1 : Math.Min(timeoutMs, TimeoutMaxMs) * 1000);
        }
        catch (Exception ex) when (ex is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.NotSocket })
        {
            // A socket has just been closed; the next wait omits it.
            return 0;
        }

        lock (_gate)
        {
            foreach (Socket socket in _ready)
            {
                if (socket == _alarm) ResetAlarm();
                if (_tags.TryGetValue(socket, out ulong tag)) _events.Add(tag);
            }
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

    private void ResetAlarm()
    {
        _alarm.Receive(stackalloc byte[1], SocketFlags.None, out _);
        _isInterrupted = false;
    }
}
