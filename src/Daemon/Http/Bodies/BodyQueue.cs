using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Limits the total size of the large request bodies that are being handled. Further bodies wait unread, in FIFO order. One body is always
/// admitted. Thread safe.
/// </summary>
/// <param name="smallMax">Bodies up to this size are not counted. An HTTP/1 connection receives as much while it waits.</param>
internal sealed class BodyQueue(int smallMax, long totalMax, TimeProvider time)
{
    public const string Rejection = "too many large requests for this agent's memory; send fewer concurrently, or give it more memory";

    /// <summary>How long a body waits before its request is rejected.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A body that takes longer to arrive is no longer counted, so that a stalled client does not block the others.</summary>
    public static readonly TimeSpan ReceiveTime = TimeSpan.FromSeconds(2);

    /// <summary>An HTTP/2 client may send this much on a stream before it has received the server's settings.</summary>
    private const int StreamWindowMin = 65_535;

    private readonly CapacityGate _gate = new(int.MaxValue, totalMax, WaitTimeout, time);

    /// <summary>The most that the waiting bodies can have received.</summary>
    private long _bufferedBytes;

    /// <summary>Null if the agent has enough memory to need no queue.</summary>
    public static BodyQueue? Process { get; } = MemoryBudget.Process.RequestBodyBytes is { } total
        ? new(MemoryBudget.Process.ReadAheadBytes, total, TimeProvider.System) : null;

    /// <summary>The bytes that an HTTP/2 stream receives while it waits.</summary>
    public int StreamWindowBytes => Math.Max(smallMax, StreamWindowMin);

    public bool IsLarge(long bytes) => bytes > smallMax;

    /// <param name="bufferedMax">The limit for the received parts of all waiting bodies.</param>
    /// <exception cref="BodyQueueException">The queue is full, or the body has waited for <see cref="WaitTimeout"/>.</exception>
    public async Task<Permit> EnterAsync(long length, bool isHttp2, long bufferedMax, CancellationToken cancellation)
    {
        int bytes = (int)Math.Min(length, int.MaxValue), buffered = isHttp2 ? StreamWindowBytes : smallMax;
        try
        {
            return Interlocked.Add(ref _bufferedBytes, buffered) <= bufferedMax && await _gate.EnterAsync(bytes, cancellation)
                ? new Permit(_gate, bytes, time) : throw new BodyQueueException();
        }
        finally
        {
            Interlocked.Add(ref _bufferedBytes, -buffered);
        }
    }

    /// <summary>Counts one body until it is disposed.</summary>
    internal sealed class Permit : IDisposable
    {
        private readonly int _bytes;
        private readonly ITimer _receiving;
        private CapacityGate? _gate;

        public Permit(CapacityGate gate, int bytes, TimeProvider time)
        {
            (_gate, _bytes) = (gate, bytes);
            _receiving = time.CreateTimer(static permit => ((Permit)permit!).Leave(), this, ReceiveTime, Timeout.InfiniteTimeSpan);
        }

        public void NoteReceived() => _receiving.Dispose();

        public void Dispose()
        {
            _receiving.Dispose();
            Leave();
        }

        private void Leave() => Interlocked.Exchange(ref _gate, null)?.Leave(_bytes);
    }
}

/// <summary>Aborts a handler whose body the <see cref="BodyQueue"/> has rejected.</summary>
internal sealed class BodyQueueException() : Exception(BodyQueue.Rejection);
