using System.Runtime.CompilerServices;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Net.Tests.Tasks;

/// <summary>An awaitable that resumes its caller on the thread that opens it.</summary>
internal sealed class Gate : INotifyCompletion
{
    private Action? _continuation;

    public bool IsCompleted => false;

    public Gate GetAwaiter() => this;

    public void OnCompleted(Action continuation) => _continuation = continuation;

    public void GetResult() => _continuation = null;

    public void Open() => _continuation!();

    /// <summary>Returns the value when the gate opens.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<T> EchoAsync<T>(T value)
    {
        await this;
        return value;
    }
}
