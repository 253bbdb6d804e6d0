using System.IO.Pipelines;
using System.Net.Sockets;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>The plain requests of one connection, one after the other.</summary>
internal sealed class DirectSession
{
    /// <summary>So many looks at the socket in a row that find data, and others get their turn on this thread.</summary>
    private const int TurnMax = 64;

    /// <summary>Answers to a client that sends many requests at once leave together, up to this size.</summary>
    private const int UnsentMax = 64 * 1024;

    private readonly DirectConnection _connection;
    private readonly PolledSocket _polled;
    private readonly HttpApplication _application;
    private readonly int _headMax;
    private readonly DirectInput _input = new();
    private readonly AnswerWriter _output;
    private readonly DirectExchange _exchange;
    private readonly RequestHead _head;
    private volatile bool _isIdle;
    private volatile bool _isStopping;
    private volatile bool _isAborted;

    /// <param name="headMax">A longer head is for the web server to refuse.</param>
    public DirectSession(DirectConnection connection, SocketPoller poller, HttpApplication application, int headMax)
    {
        _connection = connection;
        _polled = poller.Add(connection.Socket);
        _application = application;
        _headMax = headMax;
        _output = new AnswerWriter(connection.Socket);
        _exchange = new DirectExchange(this, connection, _output);
        _head = _exchange.Request;
    }

    /// <summary>What has come and is not answered.</summary>
    public ReadOnlyMemory<byte> Unread => _input.Unread;

    /// <summary>Whether another request may follow the present one.</summary>
    public bool GoesOn => _head.KeepsAlive && !_isStopping;

    /// <returns>True when the connection is over; false when the next request is not plain.</returns>
    /// <exception cref="SocketException">The client broke the connection.</exception>
    public async Task<bool> AnswerAllAsync()
    {
        for (int turns = 0; !_isAborted;)
        {
            HeadKind kind = _input.ReadHead(_head);
            if (kind == HeadKind.Plain && _head.Length > _headMax) kind = HeadKind.Special;
            if (kind == HeadKind.Plain && _input.Count >= _head.WholeLength)
            {
                HttpExchange context = Begin();
                Task answered = _application.ProcessRequestAsync(context);
                if (!answered.IsCompletedSuccessfully) await answered;
                End(context);
                if (_isAborted) return true;
                if (GoesOn && _output.UnflushedBytes < UnsentMax) continue;
                if (!await FlushAsync() || !GoesOn) return true;
                continue;
            }

            if (!await FlushAsync()) return true;
            if (kind == HeadKind.Special) return false;
            if (kind == HeadKind.Plain) _input.Reserve(_head.WholeLength);
            else if (!_input.TryMakeRoomForHead()) return false;
            if (!TryBecomeIdle()) return true;
            ValueTask arrival = _polled.WaitAsync();
            turns = arrival.IsCompleted ? turns + 1 : 0;
            await arrival;
            bool hasReceived = _polled.TryReceive(_input.GetRoom(), out int count);
            if (hasReceived && count == 0) return true;
            _input.Add(count);
            if (turns < TurnMax) continue;
            turns = 0;
            await ConnectionThread.LeaveAsync();
        }

        return true;
    }

    /// <summary>Lets the present request end, and no other begin.</summary>
    public void Stop()
    {
        _isStopping = true;
        Interlocked.MemoryBarrier();
        if (!_isIdle) return;
        try
        {
            // Ends the wait for the next request.
            _connection.Socket.Shutdown(SocketShutdown.Receive);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // It has ended by itself.
        }
    }

    /// <summary>Drops the connection in the middle of a request.</summary>
    public void Abort()
    {
        _isAborted = true;
        _connection.Abort();
        _polled.OnClosed();
    }

    /// <summary>Fires when the client of the present request goes away. Who has sent more is there.</summary>
    public CancellationToken WatchClient() => _input.Count > _head.WholeLength ? CancellationToken.None : _polled.Gone;

    /// <summary>Gives back all memory. Nobody uses the session after this.</summary>
    public void Release()
    {
        _polled.Dispose();
        _output.Complete();
        _input.Release();
    }

    private HttpExchange Begin()
    {
        _isIdle = false;
        _exchange.Begin(_input.Body(_head));
        return _application.CreateContext(_exchange);
    }

    private void End(HttpExchange context)
    {
        _application.DisposeContext(context, null);
        _exchange.End();
        _polled.ForgetListeners();
        _output.End();
        _input.Consume(_head.WholeLength);
    }

    /// <summary>False when no other request is to begin.</summary>
    private bool TryBecomeIdle()
    {
        _isIdle = true;
        Interlocked.MemoryBarrier();
        return !_isStopping;
    }

    private ValueTask<bool> FlushAsync()
    {
        if (_output.UnflushedBytes == 0) return new ValueTask<bool>(!_output.IsGone);
        ValueTask<FlushResult> flushed = _output.FlushAsync();
        return flushed.IsCompletedSuccessfully ? new ValueTask<bool>(!flushed.Result.IsCompleted) : WaitAsync(flushed);

        static async ValueTask<bool> WaitAsync(ValueTask<FlushResult> flushed) => !(await flushed).IsCompleted;
    }
}
