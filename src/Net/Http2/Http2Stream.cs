using System.Net;
using System.Threading.Tasks.Sources;

namespace Consul.Fast.Net.Http2;

/// <summary>
/// One request and its response. A single task writes and ends the response; all other state is guarded by the connection. On a client's
/// connection the directions are reversed: the task writes the request, and the body and headers are the response's.
/// </summary>
public sealed class Http2Stream : IValueTaskSource<bool>
{
    private readonly Http2Connection _connection;
    private ManualResetValueTaskSourceCore<bool> _written = new() { RunContinuationsAsynchronously = true };
    private bool _isWaiting;
    private byte[] _body = [];
    private int _bodyLength;

    internal Http2Stream(Http2Connection connection, int id, string path)
    {
        _connection = connection;
        Id = id;
        Path = path;
    }

    public string Path { get; }

    /// <inheritdoc cref="Http2Connection.RemoteEndPoint"/>
    public IPEndPoint? RemoteEndPoint => _connection.RemoteEndPoint;

    /// <inheritdoc cref="Http2Connection.EndReason"/>
    public string? EndReason => _connection.EndReason;

    /// <summary>Response headers that replace the service's own; empty for those. Must be set before the first write.</summary>
    public ReadOnlyMemory<byte> ResponseHead { get; set; }

    /// <summary>The request headers that the service retains, each name once; null if there are none.</summary>
    internal List<HeaderField>? Headers { get; set; }

    /// <summary>The request body received before the response started. Not for bidirectional streams.</summary>
    public ReadOnlyMemory<byte> Body => _body.AsMemory(0, _bodyLength);

    /// <summary>
    /// Called on the read loop when a bidirectional stream receives data or the end of its request. Must neither block nor throw.
    /// </summary>
    public Action? Received { get; set; }

    /// <summary>Cancelled when the peer resets the stream or the connection ends.</summary>
    public CancellationToken Aborted => _connection.GetAbortToken(this);

    internal int Id { get; }

    internal bool IsBidirectional { get; init; }

    /// <summary>The bytes that a bidirectional stream has received since its last WINDOW_UPDATE.</summary>
    internal int WindowUsed { get; set; }

    internal int ReceiveWindow { get; set; } = Http2Connection.StreamReceiveWindow;

    /// <summary>True once the peer has finished sending the request.</summary>
    internal bool IsRequestOver { get; set; }

    /// <summary>True once the response has started; further request data is discarded unless the stream is bidirectional.</summary>
    internal bool HasResponse { get; set; }

    /// <summary>True once the response headers are queued.</summary>
    internal bool HasHead { get; set; }

    internal bool IsClosed { get; set; }

    /// <summary>Can become negative if the peer reduces the initial window size.</summary>
    internal long SendWindow { get; set; }

    /// <summary>Response data not yet framed. References the writer's memory; it is not a copy.</summary>
    internal ReadOnlyMemory<byte> Unsent { get; set; }

    /// <summary>The next stream in the round-robin send queue.</summary>
    internal Http2Stream? NextReady { get; set; }

    internal bool IsReady { get; set; }

    internal CancellationTokenSource? AbortSource { get; set; }

    /// <summary>Returns the first value of a retained request header, or an empty string.</summary>
    public string FindHeader(string name) => Headers?.Find(field => field.Name == name).Value ?? "";

    /// <summary>
    /// Removes and returns the data that a bidirectional stream has received, which may be none. The peer can send only one flow-control
    /// window ahead of these calls.
    /// </summary>
    /// <param name="isLast">Whether the request ends with this data.</param>
    public ReadOnlyMemory<byte> TakeBody(out bool isLast) => _connection.TakeBody(this, out isLast);

    /// <summary>Lets the peer send this many bytes ahead of <see cref="TakeBody"/>. Only for an authenticated peer.</summary>
    public void GrowReceiveWindow(int size) => _connection.GrowReceiveWindow(this, size);

    /// <summary>
    /// Sends part of the response. The memory must not change until the task completes, once the data has been framed. A stream whose peer
    /// does not read neither blocks other streams nor causes a copy.
    /// </summary>
    /// <returns>False if the stream is closed.</returns>
    public ValueTask<bool> WriteAsync(ReadOnlyMemory<byte> part) => _connection.WriteAsync(this, part);

    /// <summary>Ends the response. A pending write is abandoned, and completes with false.</summary>
    /// <param name="trailers">Trailers from <see cref="HeaderEncoder.Encode"/>.</param>
    public void End(ReadOnlySpan<byte> trailers) => _connection.End(this, trailers);

    /// <summary>Ends a client's request, and keeps receiving the response. No write may be pending.</summary>
    public void EndRequest() => _connection.EndRequest(this);

    internal void AddBody(ReadOnlySpan<byte> bytes)
    {
        int length = _bodyLength + bytes.Length;
        if (length > _body.Length) Array.Resize(ref _body, _bodyLength == 0 ? length : Math.Max(length, 2 * _bodyLength));
        bytes.CopyTo(_body.AsSpan(_bodyLength));
        _bodyLength = length;
    }

    internal void ClearBody() => (_body, _bodyLength) = ([], 0);

    /// <summary>Waits for the pending write. The caller must hold the connection's lock.</summary>
    internal ValueTask<bool> WaitWritten()
    {
        _written.Reset();
        _isWaiting = true;
        return new ValueTask<bool>(this, _written.Version);
    }

    /// <summary>Resumes the waiting writer on the thread pool. The caller must hold the connection's lock.</summary>
    internal void Wake(bool isWritten)
    {
        if (!_isWaiting) return;
        _isWaiting = false;
        _written.SetResult(isWritten);
    }

    bool IValueTaskSource<bool>.GetResult(short token) => _written.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _written.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _written.OnCompleted(continuation, state, token, flags);
}
