using System.Runtime.CompilerServices;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Resumes a handler with its request body, on <see cref="HeavyWorkQueue.Payloads"/> if the body is expensive to decode. A task cannot
/// guarantee this: if it completes before the handler awaits it, the handler continues on the connection thread.
/// </summary>
internal readonly struct BodyAwaitable(HttpExchange exchange, ValueTask<ReadOnlyMemory<byte>> reading) : ICriticalNotifyCompletion
{
    public bool IsCompleted => reading.IsCompleted && !exchange.HasExpensiveBody;

    public BodyAwaitable GetAwaiter() => this;

    public ReadOnlyMemory<byte> GetResult() => reading.GetAwaiter().GetResult();

    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation)
    {
        HttpExchange owner = exchange;
        reading.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() =>
        {
            HeavyWorkQueue.Awaitable hop = HeavyWorkQueue.Payloads.EnterAsync();
            if (owner.HasExpensiveBody && !hop.IsCompleted) hop.UnsafeOnCompleted(continuation);
            else continuation();
        });
    }
}
