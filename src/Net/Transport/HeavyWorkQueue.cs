using System.Runtime.CompilerServices;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// Runs CPU-heavy parts of requests on a bounded number of dedicated threads, first in, first out. However many such requests arrive,
/// they occupy neither the connection threads nor the thread pool. Threads start on demand and end when idle. Thread safe.
/// </summary>
/// <param name="name">The name of the threads.</param>
public sealed class HeavyWorkQueue(string name, int maxThreads)
{
    private readonly WorkQueue _threads = new(name, maxThreads) { IdleTimeout = TimeSpan.FromSeconds(10) };

    /// <summary>For decoding, encoding and compressing large payloads: work that is linear in their size.</summary>
    public static HeavyWorkQueue Payloads { get; } = new("heavy payloads", Math.Max(2, Environment.ProcessorCount * 3 / 4));

    /// <summary>For expensive filters. A short request can cost seconds here, so these must not delay <see cref="Payloads"/>.</summary>
    public static HeavyWorkQueue Filters { get; } = new("heavy filters", Math.Max(1, Environment.ProcessorCount / 2));

    /// <summary>Whether the calling thread belongs to this queue.</summary>
    public bool IsCurrent => _threads.IsCurrent;

    /// <summary>Continues the caller on a thread of this queue until its next asynchronous wait. The caller must not block there.</summary>
    public Awaitable EnterAsync() => new(this, IsCurrent);

    /// <summary>Like <see cref="EnterAsync"/>, but a caller that is already on this queue lets the waiting work run first.</summary>
    public Awaitable YieldAsync() => new(this, isCompleted: false);

    public readonly struct Awaitable(HeavyWorkQueue queue, bool isCompleted) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => isCompleted;

        public Awaitable GetAwaiter() => this;

        public void GetResult()
        {
        }

        public void OnCompleted(Action continuation) => queue._threads.Post(continuation);

        public void UnsafeOnCompleted(Action continuation) => queue._threads.Post(continuation);
    }
}
