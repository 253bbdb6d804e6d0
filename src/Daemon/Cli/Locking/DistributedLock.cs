using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Kv;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <param name="SessionName">The session name, which identifies the holder to other clients.</param>
/// <param name="Timeout">How long to try to acquire the lock, or null to wait indefinitely.</param>
/// <param name="MonitorRetries">The number of times a failed monitor query is retried before the lock is considered lost.</param>
internal sealed record DistributedLockOptions(string SessionName, TimeSpan? Timeout, int MonitorRetries);

/// <summary>
/// A lock or semaphore slot, implemented with the key and session conventions that all Consul clients share. An instance can be acquired
/// only once. Disposing destroys the session, which releases anything still held.
/// </summary>
internal abstract class DistributedLock(ConsulClient client, DistributedLockOptions options) : IAsyncDisposable
{
    private static readonly TimeSpan MonitorRetryInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _released = new();
    private readonly TaskCompletionSource _confirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HeldSession? _session;
    private volatile string? _monitorLoss;

    /// <summary>The blocking query that watches the lock. Completes when it finds the lock lost, or after the release.</summary>
    public Task Monitor { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// The Raft index of the lock's key, or of the semaphore's prefix, in the consistent read that first confirmed this holder. A later
    /// holder must change that key to acquire it, so its index is greater, even if the key was deleted in between.
    /// </summary>
    public ulong FencingToken { get; private set; }

    /// <summary>The time until the session may expire, unless it is renewed.</summary>
    public TimeSpan TimeLeft => _session!.TimeLeft;

    /// <summary>Whether renewals have failed for a whole TTL, without the agent reporting that the session has ended.</summary>
    public bool IsCutOff => TimeLeft == TimeSpan.Zero && !_session!.IsInvalidated;

    protected KeyClient Keys { get; } = new(client);

    protected string Session => _session!.Id;

    /// <summary>Waits to acquire the lock. Returns false on timeout or if <paramref name="stop"/> is cancelled.</summary>
    /// <exception cref="CallFailedException">Acquisition failed.</exception>
    public async Task<bool> AcquireAsync(CancellationToken stop)
    {
        _session = await HeldSession.CreateAsync(
            client, Define, LockTimings.RenewalInterval, static _ => { }, "failed to create session: ");
        try
        {
            if (!await TakeAsync(new WaitDeadline(options.Timeout), stop)) return false;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return false;
        }

        Monitor = MonitorAsync();
        // The caller checks for a loss and for an interrupt before it uses the token.
        await ((Task)Task.WhenAny(_confirmed.Task, Monitor)).WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return true;
    }

    /// <summary>Returns the reason the lock must be considered lost, or null if it is still held.</summary>
    public string? FindLoss()
    {
        if (_monitorLoss is { } loss) return loss;
        if (_session!.IsInvalidated) return "the session was invalidated";
        return TimeLeft > TimeSpan.Zero ? null : $"the session could not be renewed within its TTL of {HeldSession.Ttl.TotalSeconds}s";
    }

    /// <summary>Releases the lock.</summary>
    /// <exception cref="CallFailedException">The release failed, and the lock stays held until the session ends.</exception>
    public async Task ReleaseAsync()
    {
        await _released.CancelAsync();
        await GiveBackAsync();
    }

    /// <summary>Deletes the key that all contenders share. Returns false if it is still in use.</summary>
    public abstract Task<bool> CleanUpAsync();

    public async ValueTask DisposeAsync()
    {
        await _released.CancelAsync();
        await Monitor;
        if (_session is not null) await _session.DisposeAsync();
        _released.Dispose();
    }

    /// <summary>Writes the session's JSON fields, except the TTL.</summary>
    protected virtual void Define(Utf8JsonWriter session) => session.WriteString("Name", options.SessionName);

    /// <summary>Returns true once the session holds the lock, or false if the deadline passes.</summary>
    protected abstract Task<bool> TakeAsync(WaitDeadline deadline, CancellationToken stop);

    protected abstract Task GiveBackAsync();

    /// <summary>Returns whether the session still holds the lock, and the query index.</summary>
    protected abstract Task<(bool Held, ulong Index)> CheckHeldAsync(KeyWait wait, CancellationToken cancellation);

    private async Task MonitorAsync() => _monitorLoss = await WaitForLossAsync();

    /// <returns>The reason the lock was lost, or null if it was released.</returns>
    private async Task<string?> WaitForLossAsync()
    {
        ulong index = 0;
        int retries = options.MonitorRetries;
        try
        {
            while (true)
            {
                try
                {
                    (bool held, ulong seen) = await CheckHeldAsync(new KeyWait(index, Consistent: true), _released.Token);
                    if (!held) return "the session no longer holds it";
                    if (!_confirmed.Task.IsCompleted) FencingToken = seen;
                    _confirmed.TrySetResult();
                    // Reset the index if it goes backwards, as it does after a restore. Blocking on the old index would hang.
                    index = seen < index ? 0 : seen;
                    retries = options.MonitorRetries;
                }
                catch (CallFailedException ex)
                {
                    if (!ex.IsRetryable || retries-- == 0) return $"failed to monitor it: {ex.Message}";
                    index = 0;
                    await Task.Delay(MonitorRetryInterval, _released.Token);
                }
            }
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
