using System.IO.Pipelines;
using System.Net.Sockets;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>Serves the fast-path requests of one connection sequentially.</summary>
internal sealed class DirectSession
{
    /// <summary>The number of consecutive reads that may complete synchronously before the session yields its thread.</summary>
    private const int TurnMax = 64;

    /// <summary>Responses to pipelined requests are sent together, up to this size.</summary>
    private const int UnsentMax = 64 * 1024;

    /// <summary>Blocking queries reuse one exchange per thread, so it stays in the CPU cache when thousands of them wake.</summary>
    [ThreadStatic]
    private static DirectExchange? _spare;

    private readonly ClientConnection _connection;
    private readonly IRequestSource _source;
    private readonly HttpApplication _application;
    private readonly int _headMax;
    private readonly DirectInput _input = new();
    private readonly ResponseWriter _output;

    /// <summary>Null before the first request, and from the time a request is parked until the next request starts.</summary>
    private DirectExchange? _exchange;

    /// <summary>The body of the connection's last response, if that is a stream.</summary>
    private IResponseStream? _stream;
    private DirectWatch? _watch;

    /// <summary>Held for the parked query or the stream.</summary>
    private WatchLimiter.Permit _watchPermit;
    private volatile bool _isIdle;
    private volatile bool _isStopping;
    private volatile bool _isAborted;

    /// <param name="headMax">The maximum size of a request head. Longer ones are left for Kestrel to reject.</param>
    public DirectSession(ClientConnection connection, SocketPoller poller, HttpApplication application, int headMax)
    {
        _connection = connection;
        (_source, _output) = connection.OpenDirect(poller);
        _application = application;
        _headMax = headMax;
    }

    public ClientConnection Connection => _connection;

    public ResponseWriter Output => _output;

    /// <summary>Whether the session waits for a request.</summary>
    public bool IsIdle => _isIdle;

    /// <summary>The received bytes of requests that have no response yet.</summary>
    public ReadOnlyMemory<byte> Unread => _input.Unread;

    /// <summary>Whether another request may follow the current one.</summary>
    public bool KeepsAlive => Head.KeepsAlive && !_isStopping;

    /// <summary>Whether a request may be sent a shared response without rendering its own.</summary>
    public bool MayShare => !_isStopping && !_application.ReportsEachRequest;

    private DirectExchange Exchange => _exchange ??= Interlocked.Exchange(ref _spare, null) ?? new DirectExchange();

    private RequestHead Head => Exchange.Request;

    /// <returns>True if the connection takes no more requests; false if the next request needs Kestrel.</returns>
    /// <exception cref="SocketException">The client reset the connection.</exception>
    /// <exception cref="IOException">The client reset an HTTPS connection, or sent an invalid TLS record.</exception>
    public async Task<bool> RespondToAllAsync()
    {
        ParkedQuery? parked = null;
        for (int turns = 0; !_isAborted;)
        {
            HeadKind kind = ReadHead();
            if (kind == HeadKind.Plain) _connection.Deadline?.Clear();
            if (kind == HeadKind.Plain && _input.Count >= Head.WholeLength)
            {
                HttpExchange context = Begin(parked);
                await _application.RespondAsync(context);
                bool keepsAlive = KeepsAlive;
                parked = End(context, parked);
                if (parked is not null)
                {
                    // Don't delay the responses to earlier requests while this one is parked.
                    await FlushAsync();
                    parked = await (_watch ??= new DirectWatch(this)).For(parked);
                    _watchPermit.Release();
                    continue;
                }

                if (_isAborted || _stream is not null) return true;
                if (keepsAlive && _output.UnflushedBytes < UnsentMax) continue;
                await ResponseBatch.SendAsync(_output);
                if (!await FlushAsync() || !keepsAlive || _isStopping) return true;
                continue;
            }

            await ResponseBatch.SendAsync(_output);
            if (!await FlushAsync()) return true;
            if (_input.Count == 0) _connection.Deadline?.AwaitNextRequest();
            else if (kind != HeadKind.Plain) _connection.Deadline?.AwaitHead();
            if (kind == HeadKind.Special) return false;
            if (kind == HeadKind.Plain) _input.Reserve(Head.WholeLength);
            else if (!_input.TryFreeSpaceForHead()) return false;
            if (!TryBecomeIdle()) return true;
            ValueTask arrival = _source.WaitAsync();
            turns = arrival.IsCompleted ? turns + 1 : 0;
            await arrival;
            bool hasReceived = _source.TryReceive(_input.GetBuffer(), out int count);
            if (hasReceived && count == 0) return true;
            _input.Add(count);
            if (turns < TurnMax) continue;
            turns = 0;
            await ConnectionThread.LeaveAsync();
        }

        return true;
    }

    /// <summary>Writes the streamed body that <see cref="RespondToAllAsync"/> has left, if any, without holding an exchange.</summary>
    public async Task StreamAsync()
    {
        if (_stream is null) return;
        _input.Release();
        await _stream.RunAsync(_output, _source.Ended);
        _output.End();
        await FlushAsync();
    }

    /// <summary>Lets the current request finish, and prevents new ones from starting.</summary>
    public void Stop()
    {
        _isStopping = true;
        Interlocked.MemoryBarrier();
        if (_isIdle) _source.Interrupt();
    }

    /// <summary>Aborts the connection, even in the middle of a request.</summary>
    public void Abort()
    {
        _isAborted = true;
        _connection.Abort();
        _output.MarkAborted();
        _source.OnAborted();
    }

    /// <summary>
    /// Returns a token that fires when the client disconnects. A client that has pipelined more data is assumed to be connected.
    /// </summary>
    public CancellationToken WatchClient() => _input.Count > Head.WholeLength ? CancellationToken.None : _source.Ended;

    /// <summary>Completes a parked request that was sent a shared response.</summary>
    /// <param name="start">The timestamp at which the request started.</param>
    public void EndShared(SharedResponse response, long start)
    {
        response.Route.Timings?.Record(HttpMethods.Get, start, isFailed: false);
        Consume(response.RequestLength);
    }

    /// <summary>Releases all buffers. The session must not be used afterwards.</summary>
    public void Release()
    {
        _watchPermit.Release();
        // The exchange still has a permit if an exception has ended the session.
        _exchange?.HostContext?.TakeWatchPermit().Release();
        _source.Dispose();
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
        context.EnableParking(woken);
        return context;
    }

    /// <returns>The parked query, in which case the request stays unread; null if the response has been written.</returns>
    private ParkedQuery? End(HttpExchange context, ParkedQuery? woken)
    {
        ParkedQuery? parked = context.Parked;
        _stream = context.DetachedBody;
        if (parked is null && _stream is null)
        {
            _output.End();
            if (woken is not null && KeepsAlive && !_isAborted && context is { ErrorText: null, Route: { } route })
                WakeBatch.Response?.Keep(woken, route, _input.Unread.Span[..Head.WholeLength], _output.LastResponse);
        }
        else
        {
            _watchPermit = context.TakeWatchPermit();
        }

        _application.DisposeContext(context, null);
        Exchange.End();
        if (parked is null) Consume(Head.WholeLength);
        if ((parked ?? woken) is not null || _stream is not null) (_spare, _exchange) = (_exchange, null);
        return parked;
    }

    private void Consume(int requestLength)
    {
        _source.ForgetListeners();
        _input.Consume(requestLength);
    }

    /// <summary>Returns false if the session is stopping and must not start another request.</summary>
    private bool TryBecomeIdle()
    {
        _isIdle = true;
        Interlocked.MemoryBarrier();
        return !_isStopping;
    }

    private ValueTask<bool> FlushAsync()
    {
        if (_output.UnflushedBytes == 0) return new ValueTask<bool>(!_output.IsAborted);
        ValueTask<FlushResult> flushed = _output.FlushAsync();
        return flushed.IsCompletedSuccessfully ? new ValueTask<bool>(!flushed.Result.IsCompleted) : WaitAsync(flushed);

        static async ValueTask<bool> WaitAsync(ValueTask<FlushResult> flushed) => !(await flushed).IsCompleted;
    }
}
