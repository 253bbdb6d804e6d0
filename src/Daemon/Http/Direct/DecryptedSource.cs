using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// The requests of an HTTPS connection, taken from the pipe that the connection decrypts into. Kestrel continues with the same pipe after a
/// handover.
/// </summary>
/// <param name="ended">Canceled by the connection at the end of the input.</param>
internal sealed class DecryptedSource(PipeReader input, CancellationTokenSource ended) : IRequestSource, IValueTaskSource
{
    private ManualResetValueTaskSourceCore<bool> _arrival;
    private ConfiguredValueTaskAwaitable<ReadResult>.ConfiguredValueTaskAwaiter _read;
    private Action? _onRead;

    public CancellationToken Ended => ended.Token;

    /// <summary>Not an async method, which would allocate for each request.</summary>
    public ValueTask WaitAsync()
    {
#pragma warning disable CA2012 // Consumed once, by TryReceive.
        _read = input.ReadAsync().ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
        if (_read.IsCompleted) return default;
        _arrival.Reset();
        _read.UnsafeOnCompleted(_onRead ??= () => _arrival.SetResult(true));
        return new ValueTask(this, _arrival.Version);
    }

    public bool TryReceive(Span<byte> buffer, out int count)
    {
        ReadResult read = _read.GetResult();
        count = (int)Math.Min(read.Buffer.Length, buffer.Length);
        ReadOnlySequence<byte> taken = read.Buffer.Slice(0, count);
        taken.CopyTo(buffer);
        input.AdvanceTo(taken.End);
        return count > 0 || read.IsCompleted || read.IsCanceled;
    }

    public void ForgetListeners() => ended.TryReset();

    public void Interrupt() => input.CancelPendingRead();

    public void OnAborted()
    {
        // Nothing to do: an aborted connection completes the pipe.
    }

    public void Dispose()
    {
        // The pipe belongs to the connection.
    }

    void IValueTaskSource.GetResult(short token) => _arrival.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _arrival.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _arrival.OnCompleted(continuation, state, token, flags);
}
