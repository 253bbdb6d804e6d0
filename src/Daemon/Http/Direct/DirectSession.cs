using System.IO.Pipelines;
using System.Net.Sockets;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>The plain requests of one connection, one after the other.</summary>
internal sealed class DirectSession
{
    /// <summary>So many looks at the socket in a row that find data, and others get their turn on this thread.</summary>
    private const int TurnMax = 64;

    /// <summary>Answers to a client that sends many requests at once leave together, up to this size.</summary>
    private const int UnsentMax = 64 * 1024;

    /// <summary>Watches take turns with one exchange for each thread, which is in its core's cache when thousands wake.</summary>
    [ThreadStatic]
    private static DirectExchange? _spare;

    private readonly DirectConnection _connection;
    private readonly PolledSocket _polled;
    private readonly HttpApplication _application;
    private readonly int _headMax;
    private readonly DirectInput _input = new();
    private readonly ResponseWriter _output;

    /// <summary>Null before the first request, and from when one sleeps until the next.</summary>
    private DirectExchange? _exchange;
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
        _output = new ResponseWriter(connection.Socket);
    }

    public DirectConnection Connection => _connection;

    public ResponseWriter Output => _output;

    /// <summary>What has come and is not answered.</summary>
    public ReadOnlyMemory<byte> Unread => _input.Unread;

    /// <summary>Whether another request may follow the present one.</summary>
    public bool GoesOn => Head.KeepsAlive && !_isStopping;

    /// <summary>Whether a request may be answered without its handler.</summary>
    public bool MayShare => !_isStopping && !_application.ReportsEachRequest;

    private DirectExchange Exchange => _exchange ??= Interlocked.Exchange(ref _spare, null) ?? new DirectExchange();

    private RequestHead Head => Exchange.Request;

    /// <returns>True when the connection is over; false when the next request is not plain.</returns>
    /// <exception cref="SocketException">The client broke the connection.</exception>
    public async Task<bool> AnswerAllAsync()
    {
        ParkedQuery? slept = null;
        for (int turns = 0; !_isAborted;)
        {
            HeadKind kind = ReadHead();
            if (kind == HeadKind.Plain && _input.Count >= Head.WholeLength)
            {
                HttpExchange context = Begin(slept);
                Task answered = _application.ProcessRequestAsync(context);
                if (!answered.IsCompletedSuccessfully) await answered;
                bool goesOn = GoesOn;
                slept = End(context, slept);
                if (slept is not null)
                {
                    // Answers to earlier requests do not wait for this one.
                    await FlushAsync();
                    slept = await new DirectWatch(this, slept);
                    continue;
                }

                if (_isAborted) return true;
                if (goesOn && _output.UnflushedBytes < UnsentMax) continue;
                await ResponseBatch.SendAsync(_output);
                if (!await FlushAsync() || !goesOn || _isStopping) return true;
                continue;
            }

            await ResponseBatch.SendAsync(_output);
            if (!await FlushAsync()) return true;
            if (kind == HeadKind.Special) return false;
            if (kind == HeadKind.Plain) _input.Reserve(Head.WholeLength);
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
    public CancellationToken WatchClient() => _input.Count > Head.WholeLength ? CancellationToken.None : _polled.Gone;

    /// <summary>Ends a request that slept, and was sent another one's answer.</summary>
    /// <param name="start">Timestamp of when it began.</param>
    public void EndShared(SharedResponse answer, long start)
    {
        answer.Route.Timings?.Record(HttpMethods.Get, start, isFailed: false);
        Consume(answer.RequestLength);
    }

    /// <summary>Gives back all memory. Nobody uses the session after this.</summary>
    public void Release()
    {
        _polled.Dispose();
        _output.Complete();
        _input.Release();
    }

    private HeadKind ReadHead()
    {
        if (_input.Count == 0) return HeadKind.Incomplete;
        HeadKind kind = _input.ReadHead(Head);
        return kind == HeadKind.Plain && Head.Length > _headMax ? HeadKind.Special : kind;
    }

    private HttpExchange Begin(ParkedQuery? woken)
    {
        _isIdle = false;
        Exchange.Begin(this, _input.Body(Head));
        HttpExchange context = _application.CreateContext(Exchange);
        context.AllowSleep(woken);
        return context;
    }

    /// <returns>What the request waits for, which then stays unread; null when it is answered.</returns>
    private ParkedQuery? End(HttpExchange context, ParkedQuery? woken)
    {
        ParkedQuery? sleeping = context.Sleeping;
        if (sleeping is null)
        {
            _output.End();
            if (woken is not null && GoesOn && !_isAborted && context is { ErrorText: null, Woken: null, Route: { } route })
                WakeBatch.Answer?.Keep(woken, route, _input.Unread.Span[..Head.WholeLength], _output.LastAnswer);
        }

        _application.DisposeContext(context, null);
        Exchange.End();
        if (sleeping is null) Consume(Head.WholeLength);
        if ((sleeping ?? woken) is not null) (_spare, _exchange) = (_exchange, null);
        return sleeping;
    }

    private void Consume(int requestLength)
    {
        _polled.ForgetListeners();
        _input.Consume(requestLength);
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
