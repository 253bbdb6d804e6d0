using System.Net;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Datagrams;

/// <summary>
/// A bound UDP socket that receives and sends in batches. Peer and network errors never throw. Sending is thread safe; only one loop may
/// receive.
/// </summary>
/// <remarks>
/// Disposing closes the socket and is thread safe and idempotent. A pending receive then returns 0, and sends report
/// <see cref="DatagramStatus.Closed"/>. The endpoint owns no buffers; batches belong to the caller.
/// </remarks>
public interface IDatagramEndpoint : IDisposable
{
    /// <summary>The bound address, with the OS-assigned port if port 0 was requested.</summary>
    IPEndPoint LocalEndPoint { get; }

    /// <summary>The system calls that the endpoint uses; never <see cref="DatagramMode.Automatic"/>.</summary>
    DatagramMode Mode { get; }

    /// <summary>Counters since the endpoint was bound. Readable at any time, but individual values may be one batch out of sync.</summary>
    DatagramStatistics Statistics { get; }

    /// <summary>
    /// Waits for datagrams and replaces the batch's contents with those available, up to its capacity. Does not allocate. Periodically
    /// yields the thread if datagrams are always available.
    /// </summary>
    /// <returns>The number of datagrams received, or 0 if the endpoint is closed. Must be awaited only once.</returns>
    /// <exception cref="InvalidOperationException">Another receive is in progress.</exception>
    /// <exception cref="ObjectDisposedException">The batch is disposed.</exception>
    ValueTask<int> ReceiveAsync(DatagramBatch batch);

    /// <summary>
    /// Calls <paramref name="onArrival"/> on the poller's thread whenever datagrams arrive, until the result is disposed. The owner then
    /// calls <see cref="Receive"/> until a batch is not full. Unlike <see cref="ReceiveAsync"/>, this never uses the thread pool.
    /// </summary>
    /// <exception cref="IOException">The OS cannot watch any more sockets.</exception>
    IDisposable Watch(SocketPoller poller, Action onArrival);

    /// <summary>Replaces the batch's content with the datagrams that have arrived, without waiting. Allocates nothing.</summary>
    /// <returns>The number of datagrams; 0 if there are none or the endpoint is closed.</returns>
    int Receive(DatagramBatch batch);

    /// <summary>Sends one datagram without waiting. The payload buffer may be reused once the call returns.</summary>
    /// <param name="from">The source address; see <see cref="Datagram.Local"/>.</param>
    DatagramStatus Send(PeerAddress to, ReadOnlySpan<byte> payload, PeerAddress from = default);

    /// <summary>
    /// Sends the batch's datagrams in order, waiting while the send buffer is full. A failed datagram does not block the others;
    /// <see cref="Datagram.Status"/> holds each result. The batch is not cleared.
    /// </summary>
    /// <returns>The number of datagrams accepted by the OS. Must be awaited only once.</returns>
    /// <exception cref="ObjectDisposedException">The batch is disposed.</exception>
    ValueTask<int> SendAsync(DatagramBatch batch);
}
