using System.Runtime.CompilerServices;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// Runs CPU-heavy parts of requests on a bounded number of dedicated threads, first in, first out. However many such requests arrive,
/// they occupy neither the connection threads nor the thread pool. Threads start on demand and end when idle. Thread safe.
/// </summary>
/// <param name="name">The name of the threads.</param>
public sealed class HeavyWorkQueue(string name, int maxThreads)
{
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(10);

    [ThreadStatic]
    private static HeavyWorkQueue? _current;

    private readonly Queue<Action> _waiting = new();
    private int _threads;
    private int _idleThreads;

    /// <summary>For decoding, encoding and compressing large payloads: work that is linear in their size.</summary>
    public static HeavyWorkQueue Payloads { get; } = new("heavy payloads", Math.Max(2, Environment.ProcessorCount * 3 / 4));

    /// <summary>For expensive filters. A short request can cost seconds here, so these must not delay <see cref="Payloads"/>.</summary>
    public static HeavyWorkQueue Filters { get; } = new("heavy filters", Math.Max(1, Environment.ProcessorCount / 2));

    /// <summary>Whether the calling thread belongs to this queue.</summary>
    public bool IsCurrent => _current == this;

    /// <summary>Continues the caller on a thread of this queue until its next asynchronous wait. The caller must not block there.</summary>
    public Awaitable EnterAsync() => new(this, IsCurrent);

    /// <summary>Like <see cref="EnterAsync"/>, but a caller that is already on this queue lets the waiting work run first.</summary>
    public Awaitable YieldAsync() => new(this, isCompleted: false);

    private void Enqueue(Action continuation)
    {
        lock (_waiting)
        {
            if (_waiting.Count >= _idleThreads && _threads < maxThreads)
            {
                new Thread(Run) { Name = name, IsBackground = true }.UnsafeStart();
                _threads++;
            }

            _waiting.Enqueue(continuation);
            Monitor.Pulse(_waiting);
        }
    }

    private void Run()
    {
        _current = this;
        while (RunNext())
        {
        }
    }

    /// <summary>Runs the next item. A separate method, so that an idle thread holds no reference to the last request.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool RunNext()
    {
        Action? continuation;
        lock (_waiting)
        {
            while (!_waiting.TryDequeue(out continuation))
            {
                _idleThreads++;
                bool wasSignaled = Monitor.Wait(_waiting, s_idleTimeout);
                _idleThreads--;
                if (wasSignaled || _waiting.Count > 0) continue;
                _threads--;
                return false;
            }
        }

        continuation();
        return true;
    }

    public readonly struct Awaitable(HeavyWorkQueue queue, bool isCompleted) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => isCompleted;

        public Awaitable GetAwaiter() => this;

        public void GetResult()
        {
        }

        public void OnCompleted(Action continuation) => queue.Enqueue(continuation);

        public void UnsafeOnCompleted(Action continuation) => queue.Enqueue(continuation);
    }
}
