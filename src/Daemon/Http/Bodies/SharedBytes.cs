namespace Consul.Fast.Daemon.Http;

/// <summary>Bytes that the first caller produces, while the others wait. Thread safe.</summary>
internal sealed class SharedBytes
{
    private readonly TaskCompletionSource<byte[]> _made = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _claimed;

    /// <summary>The bytes, or null until they have been produced.</summary>
    public byte[]? Ready => _made.Task.IsCompletedSuccessfully ? _made.Task.Result : null;

    /// <summary>
    /// Returns true for the one caller that must produce the bytes and then call <see cref="Complete"/> or <see cref="Fail"/>.
    /// </summary>
    public bool TryClaim() => Interlocked.Exchange(ref _claimed, 1) == 0;

    public void Complete(byte[] bytes) => _made.SetResult(bytes);

    /// <summary>Fails all waiters with the same exception.</summary>
    public void Fail(Exception exception)
    {
        _made.SetException(exception);
        // Mark the exception as observed, because there may be no waiter; the failed request reports it.
        _ = _made.Task.Exception;
    }

    public Task<byte[]> WaitAsync() => _made.Task;
}
