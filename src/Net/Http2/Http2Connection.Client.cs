using System.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Http2;

/// <content>
/// The client role, for one bidirectional request. The runtime's client is no alternative where a TLS server selects no ALPN protocol,
/// and its timers ignore the injected clock.
/// </content>
public sealed partial class Http2Connection
{
    /// <summary>A client's only stream; null on a server.</summary>
    private Http2Stream? _request;

    /// <summary>
    /// Creates a client's connection, which the caller must then run with <see cref="RunAsync"/>. The request starts with its first write.
    /// </summary>
    /// <param name="headers">The request headers, with the pseudo-headers first.</param>
    /// <param name="request">Has the response's headers and trailers once they have arrived.</param>
    public static Http2Connection Connect(TcpConnection connection, TimerWheel timers, HeaderField[] headers, out Http2Stream request)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var client = new Http2Connection(connection.Stream, connection.Input, new NoService(), timers)
        {
            RemoteEndPoint = connection.RemoteEndPoint,
            StreamsMax = 1,
            KeepAlive = Http2KeepAlive.ForPeers,
            _lastId = 1,
        };
        client._control.Write(Preface);
        client._request = request = client.Add(new Http2Stream(client, client._lastId, path: "")
        {
            ResponseHead = HeaderEncoder.Encode(headers),
            IsBidirectional = true,
            HasResponse = true,
        })!;
        return client;
    }

    /// <inheritdoc cref="Http2Stream.EndRequest"/>
    internal void EndRequest(Http2Stream stream)
    {
        lock (_gate)
        {
            if (stream.IsClosed) return;
            QueueHead(stream);
            QueueFrame(Http2FrameType.Data, Http2Flags.EndStream, stream.Id, []);
        }

        Flush();
    }

    /// <summary>Retains the response's first header block and its trailers.</summary>
    private Http2ConnectionError? TakeResponseBlock(List<HeaderField> fields, int id, bool isOver)
    {
        Http2Stream stream = _request!;
        if (id != stream.Id || stream.IsRequestOver) return Wrong($"unexpected headers on stream {id}");
        if (isOver || stream.Headers is null) stream.Headers = [.. stream.Headers ?? [], .. fields];
        if (isOver) TakeEnd(stream);
        return null;
    }

    /// <summary>A client receives no requests.</summary>
    private sealed class NoService : IHttp2Service
    {
        public ReadOnlyMemory<byte> ResponseHead => default;

        public bool IsEnough(ReadOnlySpan<byte> body) => true;

        public Task HandleAsync(Http2Stream stream) => throw new InvalidOperationException("A client cannot handle a request.");
    }
}
