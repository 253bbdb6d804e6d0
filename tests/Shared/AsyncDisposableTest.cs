namespace Consul.Fast.Tests;

/// <summary>Base class for tests with asynchronous cleanup. xunit 2 does not call <see cref="IAsyncDisposable"/> by itself.</summary>
public abstract class AsyncDisposableTest : IAsyncDisposable, IAsyncLifetime
{
    public abstract ValueTask DisposeAsync();

    public virtual Task InitializeAsync() => Task.CompletedTask;

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();
}
