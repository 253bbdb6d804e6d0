using System.Diagnostics.CodeAnalysis;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>
/// Bounds the leaf requests to Vault, whatever the configured signing rate. Excess requests are rejected as rate limited, which agents
/// retry with jitter. After Vault has failed, requests fail immediately, except for one trial at a time. Thread safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and requests may outlive the provider.")]
internal sealed class VaultSigningGate(TimeProvider time)
{
    private const int ConcurrencyMax = 16;
    private const int WaitingMax = 1024;

    private static readonly TimeSpan s_waitMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_trialInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _slots = new(ConcurrencyMax);
    private volatile string? _failure;
    private long _failedAt;
    private bool _isTrialRunning;
    private int _admitted;

    /// <summary>Why Vault failed the last request; null if it did not, or only rejected the CSR.</summary>
    public string? Failure => _failure;

    /// <summary>Lets requests through again, after a check has found Vault working.</summary>
    public void Reset() => _failure = null;

    public async ValueTask<RpcResult<string>> RunAsync(Func<Task<string>> sign)
    {
        bool isTrial;
        lock (_gate)
        {
            if (_failure is { } failure && (_isTrialRunning || time.GetElapsedTime(_failedAt) < s_trialInterval))
                return RpcResult<string>.Fail(failure);
            if (_admitted == ConcurrencyMax + WaitingMax) return RpcResult<string>.Fail(ConnectCaMethods.RateLimited);
            _admitted++;
            isTrial = _failure is not null;
            _isTrialRunning |= isTrial;
        }

        try
        {
            return await TryEnterAsync() ? await SignInSlotAsync(sign, isTrial) : RpcResult<string>.Fail(ConnectCaMethods.RateLimited);
        }
        finally
        {
            lock (_gate)
            {
                _admitted--;
                _isTrialRunning &= !isTrial;
            }
        }
    }

    private async ValueTask<bool> TryEnterAsync()
    {
        using var timeout = new TimeoutSource(s_waitMax, time, CancellationToken.None);
        Task entering = _slots.WaitAsync(timeout.Token);
        await entering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return entering.IsCompletedSuccessfully;
    }

    private async ValueTask<RpcResult<string>> SignInSlotAsync(Func<Task<string>> sign, bool isTrial)
    {
        try
        {
            if (!isTrial && _failure is { } failure) return RpcResult<string>.Fail(failure);
            string certificate = await sign();
            _failure = null;
            return certificate;
        }
        catch (VaultException ex) when (ex.Status is 400 or 429)
        {
            // One caller's invalid CSR must not stop the others.
            _failure = null;
            return RpcResult<string>.Fail(ex.Status == 429 ? ConnectCaMethods.RateLimited : ex.Message);
        }
        catch (VaultException ex)
        {
            lock (_gate) (_failure, _failedAt) = (ex.Message, time.GetTimestamp());
            return RpcResult<string>.Fail(ex.Message);
        }
        finally
        {
            _slots.Release();
        }
    }
}
