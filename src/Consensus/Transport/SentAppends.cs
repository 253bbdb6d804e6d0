using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// Tracks a pipeline's in-flight requests, oldest first, and the timeout of the oldest request, which starts once the request is fully
/// written. Thread safe.
/// </summary>
/// <param name="timeout">The timeout for a small request.</param>
internal sealed class SentAppends(TimeSpan timeout, TimeProvider time)
{
    /// <summary>
    /// The timeout is extended once for this many bytes of entries, because the peer writes them to disk before it replies.
    /// </summary>
    private const long BytesPerTimeout = 8 << 20;

    private readonly Lock _gate = new();
    private readonly Queue<Sent> _sent = new();

    /// <summary>Number of requests that are fully written.</summary>
    private int _complete;

    public int Count
    {
        get
        {
            lock (_gate) return _sent.Count;
        }
    }

    /// <summary>Records a request that is about to be written.</summary>
    /// <param name="bytes">Size of the request's entries in bytes.</param>
    public void Begin(AppendRequest request, long bytes)
    {
        Sent sent = new(request, time.GetTimestamp(), timeout * (1 + (bytes / BytesPerTimeout)));
        lock (_gate) _sent.Enqueue(sent);
    }

    /// <summary>Marks the newest request as fully written.</summary>
    public void Complete()
    {
        lock (_gate) _complete++;
    }

    /// <summary>Starts the reply timeout for the oldest request, after a flush.</summary>
    public void Await(PeerConnection connection)
    {
        lock (_gate)
        {
            if (_complete > 0) connection.BeginReply(_sent.Peek().Limit);
        }
    }

    /// <summary>
    /// Removes the request that a reply belongs to and starts the timeout for the next request. Returns null if no request is outstanding.
    /// </summary>
    /// <param name="at">The request's send time, from <see cref="TimeProvider.GetTimestamp"/>.</param>
    public AppendRequest? TakeAcknowledged(PeerConnection connection, out long at)
    {
        at = 0;
        lock (_gate)
        {
            if (_complete == 0) return null;
            Sent oldest = _sent.Dequeue();
            _complete--;
            connection.SetReplyTimeout(_complete > 0 ? _sent.Peek().Limit : null);
            at = oldest.At;
            return oldest.Request;
        }
    }

    /// <summary>Removes and returns all requests after their connection has closed.</summary>
    public List<AppendRequest> TakeAll()
    {
        lock (_gate)
        {
            List<AppendRequest> all = [.. _sent.Select(static sent => sent.Request)];
            _sent.Clear();
            _complete = 0;
            return all;
        }
    }

    private readonly record struct Sent(AppendRequest Request, long At, TimeSpan Limit);
}
