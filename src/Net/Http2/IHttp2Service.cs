namespace Consul.Fast.Net.Http2;

/// <summary>What is behind the requests of a connection. Thread safe.</summary>
public interface IHttp2Service
{
    /// <summary>The head of every answer, from <see cref="HeaderEncoder.Answer"/>.</summary>
    ReadOnlyMemory<byte> ResponseHead { get; }

    /// <summary>Whether this much of a request's body is enough to answer. What comes later is dropped.</summary>
    bool IsEnough(ReadOnlySpan<byte> body);

    /// <summary>
    /// Answers a request and ends its stream. Runs on the thread that reads the connection until it waits for the first time, and
    /// throws nothing.
    /// </summary>
    Task AnswerAsync(Http2Stream stream);
}
