using System.Diagnostics;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>
/// Installs a leader's snapshot outside the Raft loop, so that the loop keeps handling requests while the state streams in.
/// </summary>
/// <param name="finished">Called when an install finishes.</param>
internal sealed class SnapshotInstaller(
    ApplyLoop apply, ISnapshotStore store, SnapshotLock turns, RaftMetrics metrics, ILogger logger, Action<SnapshotInstalledItem> finished)
    : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private CancellationTokenSource? _current;
    private Task _running = Task.CompletedTask;

    /// <summary>Whether an install has failed for memory since the last successful one. Only the running install uses it.</summary>
    private bool _lacksMemory;

    /// <summary>Starts an install. The core starts the next install only after this one has finished.</summary>
    public void Begin(SnapshotInstall install)
    {
        lock (_lock)
        {
            CancellationTokenSource current = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            _current = current;
            _running = Task.Run(() => RunAsync(install, current), CancellationToken.None);
        }
    }

    /// <summary>Cancels the running install without waiting for the rest of the stream.</summary>
    public void Cancel()
    {
        lock (_lock) _current?.Cancel();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        Task running;
        lock (_lock) running = _running;
        await running.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task RunAsync(SnapshotInstall install, CancellationTokenSource current)
    {
        long start = Stopwatch.GetTimestamp();
        string? error;
        try
        {
            await ReceiveAsync(install, current.Token).ConfigureAwait(false);
            (error, _lacksMemory) = (null, false);
            metrics.InstallSnapshot.RecordSince(start);
        }
        catch (Exception e)
        {
            // The old state has been restored, and the leader may retry, unless the failure has stopped this server.
            error = GoErrors.Reason(e);
            _lacksMemory |= e is OutOfMemoryException;
            Log.InstallFailed(logger, error);
        }

        lock (_lock)
        {
            _current = null;
            current.Dispose();
        }

        finished(new SnapshotInstalledItem(install, error));
    }

    private async Task ReceiveAsync(SnapshotInstall install, CancellationToken cancellation)
    {
        InstallSnapshotRequest request = install.Request;
        using IDisposable turn = await turns.EnterAsync(cancellation).ConfigureAwait(false);
        StateReplacement replacement = new(
            apply, store, new SnapshotPosition(request.LastLogIndex, request.LastLogTerm, request.Configuration));
        Stream state = ((SnapshotItem)install.Token).State;
        if (_lacksMemory) Log.InstallingWithoutState(logger, request.LastLogIndex);
        await (_lacksMemory ? replacement.RunReleasingAsync(state, cancellation) : replacement.RunAsync(state, null, cancellation))
            .ConfigureAwait(false);
        Log.SnapshotInstalled(logger, request.LastLogIndex, replacement.Size);
    }
}
