using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Daemon.Dns.Listeners;

/// <summary>
/// A queue of received query batches. Under overload the oldest queries are dropped, because their clients have waited longest and will
/// retry first. Owned by a single loop.
/// </summary>
internal sealed class DatagramQueue : IDisposable
{
    /// <summary>The maximum number of queued batches. At 32 queries each, this is a few milliseconds of work.</summary>
    public const int BatchesMax = 32;

    /// <summary>Longer queries are truncated, and then most likely fail to parse.</summary>
    private const int QuestionBytesMax = 2000;

    private readonly Queue<DatagramBatch> _waiting = new();
    private readonly Stack<DatagramBatch> _spares = new();

    /// <summary>The batch to receive into next.</summary>
    public DatagramBatch Next { get; private set; } = Make();

    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>Enqueues <see cref="Next"/> after it has been filled.</summary>
    /// <returns>The number of queries dropped to make room.</returns>
    public int Add()
    {
        int dropped = 0;
        _waiting.Enqueue(Next);
        if (_waiting.Count > BatchesMax)
        {
            DatagramBatch oldest = _waiting.Dequeue();
            dropped = oldest.Count;
            _spares.Push(oldest);
        }

        Next = _spares.TryPop(out DatagramBatch? spare) ? spare : Make();
        return dropped;
    }

    /// <summary>Dequeues the oldest batch; the queue must not be empty. Release the batch with <see cref="Return"/>.</summary>
    public DatagramBatch Take() => _waiting.Dequeue();

    /// <summary>
    /// Returns a batch for reuse. All batches are retained (at most 2 MiB after a flood), because reallocating them for each small burst
    /// would cause GC pressure.
    /// </summary>
    public void Return(DatagramBatch batch) => _spares.Push(batch);

    public void Dispose()
    {
        Next.Dispose();
        foreach (DatagramBatch batch in _waiting) batch.Dispose();
        foreach (DatagramBatch batch in _spares) batch.Dispose();
    }

    private static DatagramBatch Make() => new(PinnedBlockPool.Large, DatagramBatch.DefaultCapacity, QuestionBytesMax);
}
