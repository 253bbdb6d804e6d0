namespace Consul.Fast.Daemon.Checks;

/// <summary>Bounds the number of concurrent runs. Thread safe.</summary>
#pragma warning disable CA1001 // A SemaphoreSlim without a wait handle needs no disposal.
internal sealed class RunSlots(int count)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _free = new(count);

    /// <summary>Waits for a slot. Dispose the result to release it.</summary>
    public async ValueTask<IDisposable> AcquireAsync(CancellationToken stop)
    {
        await _free.WaitAsync(stop).ConfigureAwait(false);
        return new Slot(_free);
    }

    private sealed class Slot(SemaphoreSlim free) : IDisposable
    {
        public void Dispose() => free.Release();
    }
}
