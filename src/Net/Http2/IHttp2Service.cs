namespace Consul.Fast.Net.Http2;

/// <summary>Handles the requests of an HTTP/2 connection. Thread safe.</summary>
public interface IHttp2Service
{
    /// <summary>The headers of every response, from <see cref="HeaderEncoder.EncodeResponse"/>.</summary>
    ReadOnlyMemory<byte> ResponseHead { get; }

    /// <summary>Returns whether streams keep a request header for <see cref="Http2Stream.FindHeader"/>.</summary>
    bool RetainsHeader(string name) => false;

    /// <summary>
    /// Returns whether requests for a path are bidirectional. Their response starts with the request's headers, and reads the body with
    /// <see cref="Http2Stream.TakeBody"/>.
    /// </summary>
    bool IsBidirectional(string path) => false;

    /// <summary>Returns whether enough of the request body has arrived to respond. Later data is discarded.</summary>
    bool IsEnough(ReadOnlySpan<byte> body);

    /// <summary>
    /// Responds to a request and ends its stream. Runs on the connection's read loop until its first await, and must not throw.
    /// </summary>
    Task HandleAsync(Http2Stream stream);
}
