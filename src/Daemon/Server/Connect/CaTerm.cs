using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// The CA's state for one leadership term: the active provider and root, and the operation that is changing them. Only one operation runs
/// at a time. An operation still in flight when leadership is lost cannot affect the state of a later term. Thread safe.
/// </summary>
internal sealed class CaTerm : IDisposable
{
    /// <summary>Longer than a request to Vault, so that a configuration change outlasts a check that hangs.</summary>
    private static readonly TimeSpan s_turnTimeout = TimeSpan.FromSeconds(30);

    private readonly ConnectContext _context;
    private readonly TimeProvider _time;
    private readonly object _lineage;
    private readonly CancellationTokenSource _end;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private volatile TaskCompletionSource<string?> _checkRequest = CreateCheckRequest();
    private volatile ActiveCa? _active;
    private volatile string? _error;

    public CaTerm(ConnectContext context, CancellationToken leadership)
    {
        (_context, _time, _lineage) = (context, context.Server.Time, context.State.Lineage);
        _end = CancellationTokenSource.CreateLinkedTokenSource(leadership);
        Ended = _end.Token;
    }

    /// <summary>Cancelled when the term ends.</summary>
    public CancellationToken Ended { get; }

    /// <summary>The active provider and root, or null until the CA can sign.</summary>
    public ActiveCa? Active
    {
        get => _active;
        set => _active = value;
    }

    /// <summary>Why the last initialization, check or renewal failed; null if it succeeded.</summary>
    public string? Error
    {
        get => _error;
        set => _error = value;
    }

    /// <summary>Why the active intermediate has failed its last trial; null if it has not.</summary>
    public string? SigningError
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The timestamp of the last attempt to replace an intermediate that cannot sign.</summary>
    public long? LastReplacement { get; set; }

    /// <summary>The provider of the stored configuration. It outlives failed operations, so that retries need no login.</summary>
    public ICaProvider? Provider { get; set; }

    /// <summary>The last seen roots of the primary datacenter. Only used in secondary datacenters.</summary>
    public IndexedCARoots PrimaryRoots { get; set; } = IndexedCARoots.None;

    /// <summary>Whether an operation is running.</summary>
    public bool IsBusy => _turn.CurrentCount == 0;

    /// <summary>Runs an operation exclusively, and returns its error or null.</summary>
    public async ValueTask<string?> RunAsync(Func<ValueTask<string?>> operation)
    {
        try
        {
            using var timeout = new TimeoutSource(s_turnTimeout, _time, Ended);
            await _turn.WaitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            return Ended.IsCancellationRequested ? RpcErrors.NoLeader : "the CA is busy with another operation; try again";
        }

        try
        {
            return await operation();
        }
        catch (CertificateException ex)
        {
            return ex.Message;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>
    /// Writes the CA's keys, roots or configuration, unless this term is over. A restore ends the term only after it has replaced the
    /// state, and an operation that continued meanwhile could delete the restored root's key.
    /// </summary>
    public ValueTask<RpcResult<object?>> ApplyAsync(CARequest request) =>
        Ended.IsCancellationRequested || _context.State.Lineage != _lineage
            ? new(RpcResult<object?>.Fail(RpcErrors.NoLeader)) : _context.ApplyAsync(request);

    /// <summary>Ends the current or next <see cref="WaitForCheckAsync"/>.</summary>
    /// <param name="signingError">The error that the check may repair, or null.</param>
    public void RequestCheck(string? signingError = null) => _checkRequest.TrySetResult(signingError);

    /// <summary>Waits for a request, or at most for the delay. Returns the request's signing error, or null.</summary>
    public async ValueTask<string?> WaitForCheckAsync(TimeSpan delay)
    {
        Task<string?> request = _checkRequest.Task;
        await request.WaitAtMostAsync(delay, _time, Ended);
        if (!request.IsCompleted) return null;
        _checkRequest = CreateCheckRequest();
        return await request;
    }

    /// <summary>Ends the term without waiting. The semaphore is not disposed, because an operation may still release it.</summary>
    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
    }

    private static TaskCompletionSource<string?> CreateCheckRequest() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
