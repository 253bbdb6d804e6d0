using System.Runtime.CompilerServices;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// Runs the computations of TLS handshakes on a bounded number of dedicated threads, so that a burst of connections occupies neither the
/// socket threads nor the thread pool. A handshake holds a thread only while it computes, never while it waits for its peer. Thread safe.
/// </summary>
/// <remarks>
/// Admitted handshakes go first, and then new ones, each in order of arrival. A handshake that has waited for <see cref="OverdueAfter"/>
/// yields to all others: in an overload, the oldest peers are about to give up, so serving them first would complete almost no handshake.
/// </remarks>
/// <param name="waitingMax">The maximum number of handshakes that wait for admission. Beyond it, the oldest is rejected.</param>
internal sealed class HandshakeQueue(int maxThreads, int waitingMax, TimeProvider time)
{
    /// <summary>Half of the time after which an agent abandons its handshake.</summary>
    internal static readonly TimeSpan OverdueAfter = TimeSpan.FromSeconds(5);

    private const int PortWaitingMax = 16_384;

    private readonly WorkQueue _threads = new("tls-handshakes", maxThreads);
    private readonly Lock _gate = new();
    private readonly Queue<Turn> _admitted = new();
    private readonly Queue<(Turn Turn, long ArrivedAt)> _waiting = new();

    /// <summary>In order of arrival. The newest is admitted first.</summary>
    private readonly LinkedList<Turn> _overdue = new();

    /// <summary>Whether the calling thread belongs to this queue.</summary>
    public bool IsCurrent => _threads.IsCurrent;

    /// <summary>The number of handshakes that wait for a thread.</summary>
    public int Count
    {
        get
        {
            lock (_gate) return _admitted.Count + _waiting.Count + _overdue.Count;
        }
    }

    /// <summary>Creates a queue that leaves half of the cores to requests.</summary>
    public static HandshakeQueue ForPort(TimeProvider time) => new(Math.Max(1, Environment.ProcessorCount / 2), PortWaitingMax, time);

    /// <summary>Continues a new handshake on a thread of this queue. The result is false if the handshake is rejected.</summary>
    public Turn AdmitAsync() => new(this, isNew: true);

    /// <summary>Continues an admitted handshake on a thread of this queue.</summary>
    public Turn ResumeAsync() => new(this, isNew: false);

    private void Enqueue(Turn turn)
    {
        lock (_gate)
        {
            if (turn.IsNew) _waiting.Enqueue((turn, time.GetTimestamp()));
            else _admitted.Enqueue(turn);
            if (_waiting.Count + _overdue.Count > waitingMax)
            {
                Turn oldest = _overdue.First is { } first ? TakeOverdue(first) : _waiting.Dequeue().Turn;
                oldest.IsRejected = true;
                _admitted.Enqueue(oldest);
            }
        }

        _threads.Post(RunNext);
    }

    private void RunNext()
    {
        Turn? turn;
        lock (_gate)
        {
            if (!_admitted.TryDequeue(out turn)) turn = TakeNew();
        }

        turn.Run();
    }

    private Turn TakeNew()
    {
        while (_waiting.TryDequeue(out (Turn Turn, long ArrivedAt) next))
        {
            if (time.GetElapsedTime(next.ArrivedAt) < OverdueAfter) return next.Turn;
            _overdue.AddLast(next.Turn);
        }

        return TakeOverdue(_overdue.Last!);
    }

    private Turn TakeOverdue(LinkedListNode<Turn> node)
    {
        _overdue.Remove(node);
        return node.Value;
    }

    /// <summary>
    /// A place in the queue, taken when it is awaited. A task could complete before it is awaited, and its caller would then compute on
    /// the wrong thread.
    /// </summary>
    internal sealed class Turn(HandshakeQueue queue, bool isNew) : ICriticalNotifyCompletion
    {
        private Action? _continuation;

        public bool IsNew => isNew;

        public bool IsRejected { get; set; }

        public bool IsCompleted => false;

        public Turn GetAwaiter() => this;

        public bool GetResult() => !IsRejected;

        public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation)
        {
            _continuation = continuation;
            queue.Enqueue(this);
        }

        public void Run() => _continuation!();
    }
}
