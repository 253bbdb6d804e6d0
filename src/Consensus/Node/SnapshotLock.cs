namespace Consul.Fast.Consensus.Node;

/// <summary>
/// An async lock for operations on the whole state: taking a snapshot, installing a snapshot, and a user restore. Thread safe.
/// </summary>
internal sealed class SnapshotLock : IDisposable
{
    private readonly SemaphoreSlim _one = new(1);

    /// <summary>Acquires the lock. Dispose the result to release it.</summary>
    public async ValueTask<IDisposable> EnterAsync(CancellationToken cancellation)
    {
        await _one.WaitAsync(cancellation).ConfigureAwait(false);
        return new Releaser(_one);
    }

    public void Dispose() => _one.Dispose();

    private sealed class Releaser(SemaphoreSlim one) : IDisposable
    {
        public void Dispose() => one.Release();
    }
}
