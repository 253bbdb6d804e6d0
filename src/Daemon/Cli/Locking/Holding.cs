using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Kv;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <param name="SessionName">What others see of the holder.</param>
/// <param name="Timeout">How long to try; null for as long as it takes.</param>
/// <param name="MonitorRetries">How many failed looks in a row it takes, less one, to give it up for lost.</param>
internal sealed record HoldingOptions(string SessionName, TimeSpan? Timeout, int MonitorRetries);

/// <summary>
/// What one command holds while others wait for it, by keys and a session that all users of Consul agree on: a lock, or a place
/// among a few. Held at most once; disposing it ends the session, which gives up whatever is still held.
/// </summary>
internal abstract class Holding(ConsulClient client, HoldingOptions options) : IAsyncDisposable
{
    private static readonly TimeSpan MonitorPause = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _released = new();
    private HeldSession? _session;
    private volatile string? _monitorLoss;

    /// <summary>The blocking query that watches the lock. Completes when it finds the lock lost, or after the release.</summary>
    public Task Monitor { get; private set; } = Task.CompletedTask;

    /// <summary>The time until the session may expire, unless it is renewed.</summary>
    public TimeSpan TimeLeft => _session!.TimeLeft;

    protected KeyClient Keys { get; } = new(client);

    protected string Session => _session!.Id;

    /// <summary>Waits for it; false when it was not to be had in time, or <paramref name="stop"/> came first.</summary>
    /// <exception cref="CallFailedException">It cannot be had.</exception>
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
        return true;
    }

    /// <summary>Why this process can no longer rely on holding the lock; null while it can.</summary>
    public string? FindLoss()
    {
        if (_monitorLoss is { } loss) return loss;
        if (_session!.IsInvalidated) return "the session was invalidated";
        return TimeLeft > TimeSpan.Zero ? null : $"the session could not be renewed within its TTL of {HeldSession.Ttl.TotalSeconds}s";
    }

    /// <summary>Gives it back.</summary>
    /// <exception cref="CallFailedException">It stays held until the session ends.</exception>
    public async Task ReleaseAsync()
    {
        await _released.CancelAsync();
        await GiveBackAsync();
    }

    /// <summary>Removes the key that all contenders share; false when it is still in use.</summary>
    public abstract Task<bool> CleanUpAsync();

    public async ValueTask DisposeAsync()
    {
        await _released.CancelAsync();
        await Monitor;
        if (_session is not null) await _session.DisposeAsync();
        _released.Dispose();
    }

    /// <summary>The members of the session beside its time to live.</summary>
    protected virtual void Define(Utf8JsonWriter session) => session.WriteString("Name", options.SessionName);

    /// <summary>Returns true once the session holds it, false when there is no deadline left.</summary>
    protected abstract Task<bool> TakeAsync(WaitDeadline deadline, CancellationToken stop);

    protected abstract Task GiveBackAsync();

    /// <summary>Whether the session still holds it, and the state that this is.</summary>
    protected abstract Task<(bool Held, ulong Index)> LookAsync(KeyWait wait, CancellationToken cancellation);

    private async Task MonitorAsync() => _monitorLoss = await WaitForLossAsync();

    /// <returns>Why the lock was lost; null if it was released.</returns>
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
                    (bool held, ulong seen) = await LookAsync(new KeyWait(index, Consistent: true), _released.Token);
                    if (!held) return "the session no longer holds it";
                    // After a restore the index is lower, and a wait for the old one would not end.
                    index = seen < index ? 0 : seen;
                    retries = options.MonitorRetries;
                }
                catch (CallFailedException fault)
                {
                    if (!fault.IsRetryable || retries-- == 0) return $"failed to monitor it: {fault.Message}";
                    index = 0;
                    await Task.Delay(MonitorPause, _released.Token);
                }
            }
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
