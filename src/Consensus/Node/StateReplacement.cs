using Consul.Fast.Consensus.Core;
using Consul.Fast.Net;

namespace Consul.Fast.Consensus.Node;

/// <summary>
/// Replaces the state with an external snapshot. The snapshot is restored while it is being stored, so a snapshot that the state machine
/// rejects never enters the local store. The replacement can be rolled back until it is complete, unless it releases the state.
/// </summary>
/// <remarks>The caller must hold the <see cref="SnapshotLock"/>, and the core must be holding back committed entries.</remarks>
internal sealed class StateReplacement(ApplyLoop apply, ISnapshotStore store, SnapshotPosition position)
{
    private readonly WorkQueue _files = new("raft-restore");
    private EarlierState? _before;
    private SnapshotMeta? _stored;

    /// <summary>Size of the state stream in bytes.</summary>
    public long Size => _stored?.Size ?? 0;

    /// <summary>True once the new state is restored and stored.</summary>
    public bool IsDone => _stored is not null;

    /// <summary>True if the old state has been replaced or released, even if that was then rolled back.</summary>
    public bool HasReplacedState { get; private set; }

    /// <summary>Restores and stores the snapshot. On an exception, all changes are rolled back, or the server stops.</summary>
    /// <param name="mayStore">Called to confirm before the snapshot is committed to the store.</param>
    /// <returns>False if <c>mayStore</c> declined, in which case the old state has been restored.</returns>
    public async Task<bool> RunAsync(Stream state, Func<ValueTask<bool>>? mayStore, CancellationToken cancellation)
    {
        try
        {
            ISnapshotSink sink = await QueuedSnapshotSink.CreateAsync(store, position, _files).ConfigureAwait(false);
            await using (sink.ConfigureAwait(false))
            {
                StoringStream storing = new(state, sink.Stream, cancellation);
                await apply.RunAsync(l => Restore(l, storing), _files).ConfigureAwait(false);
                cancellation.ThrowIfCancellationRequested();
                if (mayStore is null || await mayStore().ConfigureAwait(false))
                {
                    await CommitAsync(sink).ConfigureAwait(false);
                    return true;
                }
            }
        }
        catch
        {
            await UndoAsync().ConfigureAwait(false);
            throw;
        }

        await UndoAsync().ConfigureAwait(false);
        return false;
    }

    /// <summary>
    /// Like <see cref="RunAsync"/>, but needs the memory of only one state: the old one is released once the snapshot is verified on disk.
    /// From then on, the replacement cannot be cancelled, and an exception stops the server.
    /// </summary>
    /// <remarks>
    /// The snapshot is still committed last. After a crash or a failure, the server thus starts from its own snapshot and log, even if the
    /// new state does not fit in its memory at all.
    /// </remarks>
    public async Task RunReleasingAsync(Stream state, CancellationToken cancellation)
    {
        try
        {
            ISnapshotSink sink = await QueuedSnapshotSink.CreateAsync(store, position, _files).ConfigureAwait(false);
            await using (sink.ConfigureAwait(false))
            {
                await _files.RunAsync(() => StoreAndVerify(state, sink, cancellation)).ConfigureAwait(false);
                cancellation.ThrowIfCancellationRequested();
                await apply.RunAsync(l => ReleaseAndRestore(l, sink), _files).ConfigureAwait(false);
                await CommitAsync(sink).ConfigureAwait(false);
            }
        }
        catch (Exception ex) when (HasReplacedState)
        {
            await apply.StopAsync(ex).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Rolls back to the old state and deletes the stored snapshot.</summary>
    public async Task UndoAsync()
    {
        if (_before is { } before)
        {
            await apply.RunAsync(l => Revert(l, before)).ConfigureAwait(false);
            _before = null;
        }

        if (_stored is { } stored) await RemoveAsync(stored).ConfigureAwait(false);
        _stored = null;
    }

    /// <summary>
    /// Commits the snapshot as the newest. Snapshots that are ahead of it belong to a diverged history and are deleted, the last of them
    /// only after the commit.
    /// </summary>
    private async Task CommitAsync(ISnapshotSink sink)
    {
        IReadOnlyList<SnapshotMeta> all = await _files.RunAsync(store.List).ConfigureAwait(false);
        SnapshotMeta[] ahead = [.. all.Where(s => s.Index > position.Index || s.Term > position.Term)];
        foreach (SnapshotMeta other in ahead.Skip(1)) await RemoveAsync(other).ConfigureAwait(false);
        _stored = await sink.CommitAsync().ConfigureAwait(false);
        if (ahead.Length > 0) await RemoveAsync(ahead[0]).ConfigureAwait(false);
    }

    private Task RemoveAsync(SnapshotMeta snapshot) => _files.RunAsync(() => store.Remove(snapshot));

    private static bool Revert(ApplyLoop apply, EarlierState before)
    {
        apply.Revert(before);
        return true;
    }

    private static void StoreAndVerify(Stream state, ISnapshotSink sink, CancellationToken cancellation)
    {
        new StoringStream(state, sink.Stream, cancellation).StoreRest();
        using Stream written = sink.OpenWritten();
        written.CopyTo(Stream.Null);
    }

    private bool ReleaseAndRestore(ApplyLoop apply, ISnapshotSink sink)
    {
        using Stream written = sink.OpenWritten();
        HasReplacedState = true;
        apply.Release();
        apply.Restore(written, position);
        return true;
    }

    private bool Restore(ApplyLoop apply, StoringStream state)
    {
        EarlierState before = apply.Remember();
        apply.Restore(state, position);
        (_before, HasReplacedState) = (before, true);
        state.StoreRest();
        return true;
    }
}

/// <summary>A snapshot's position in the log.</summary>
internal sealed record SnapshotPosition(ulong Index, ulong Term, ConfigurationPoint Configuration);
