using Consul.Fast.Consensus.Core;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Node;

/// <summary>Signals that one of the core's deadlines has passed.</summary>
internal sealed class DeadlineItem : LoopItem;

/// <summary>An item whose sender waits for a result from the loop.</summary>
internal abstract class CallItem<T> : LoopItem
{
    private readonly TaskCompletionSource<T> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<T> Task => _done.Task;

    public void Complete(T result) => _done.TrySetResult(result);
}

/// <summary>Bootstraps a new server. The result is null on success, otherwise the error message.</summary>
internal sealed class BootstrapItem(ClusterConfiguration configuration) : CallItem<string?>
{
    public ClusterConfiguration Configuration => configuration;
}

/// <summary>Verifies leadership. The result is null on success, otherwise the error message.</summary>
internal sealed class VerifyItem : LoopItem, IThreadPoolWorkItem
{
    private readonly TaskCompletionSource<string?> _done = new();
    private readonly SocketPoller? _poller = SocketPoller.Current;
    private string? _error;

    public ulong Round { get; set; }

    public Task<string?> Task => _done.Task;

    /// <summary>
    /// Completes the items sequentially on the thread that the first caller came from, because waking a thread costs more than a read.
    /// </summary>
    public static void Complete(string? error, params ReadOnlySpan<VerifyItem> items)
    {
        if (items.IsEmpty) return;
        for (int i = 1; i < items.Length; i++) items[i - 1].Next = items[i];
        items[0]._error = error;
        if (items[0]._poller is { } poller) poller.Post(items[0]);
        else ThreadPool.UnsafeQueueUserWorkItem(items[0], preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        using WorkBatch batch = WorkBatch.Begin();
        for (VerifyItem? item = this; item is not null; item = (VerifyItem?)item.Next) item._done.SetResult(_error);
    }
}

/// <summary>Transfers leadership. The result is null once this server is no longer the leader, otherwise the error message.</summary>
/// <param name="serverId">The new leader, or null for the most up-to-date voter.</param>
internal sealed class TransferItem(string? serverId) : CallItem<string?>
{
    public string? ServerId => serverId;
}

/// <summary>Keeps this server from becoming the leader. The result is null unless Raft has stopped.</summary>
internal sealed class DeclineLeadershipItem : CallItem<string?>;

/// <summary>Makes this server the only voter. The result is null if it started an election, otherwise the error message.</summary>
internal sealed class ForceNewClusterItem : CallItem<string?>;

/// <summary>Prepares a restore: waits for log writes to finish and returns the snapshot's log position.</summary>
/// <param name="atLeast">Index of the user's snapshot. The new index is higher.</param>
internal sealed class BeginRestoreItem(ulong atLeast) : CallItem<RestorePosition>
{
    public ulong AtLeast => atLeast;
}

/// <param name="Position">Null if the snapshot cannot be restored now.</param>
/// <param name="Error">The reason the snapshot cannot be restored.</param>
internal sealed record RestorePosition(SnapshotPosition? Position, string? Error);

/// <summary>Checks whether a restore may continue. The result is false if leadership was lost.</summary>
internal sealed class ConfirmRestoreItem(SnapshotPosition position) : CallItem<bool>
{
    public SnapshotPosition Position => position;
}

/// <summary>
/// Ends a restore. For a successful restore, the result is false if leadership was lost in the meantime. The caller must then roll back the
/// state and end the restore again as failed.
/// </summary>
internal sealed class EndRestoreItem(SnapshotPosition position, bool restored, bool hasReplacedState) : CallItem<bool>
{
    public SnapshotPosition Position => position;

    public bool Restored => restored;

    /// <inheritdoc cref="StateReplacement.HasReplacedState"/>
    public bool HasReplacedState => hasReplacedState;
}

/// <summary>A snapshot from the leader. Also serves as the core's reply token.</summary>
internal sealed class SnapshotItem(InstallSnapshotRequest request, Stream state, IRaftReply reply) : LoopItem, IRaftReply
{
    public InstallSnapshotRequest Request => request;

    public Stream State => state;

    /// <summary>The local install error to include in the reply.</summary>
    public string? Error { get; set; }

    public void Reply(RaftResponse response, string? error = null) => reply.Reply(response, error ?? Error);
}

/// <summary>Signals that a snapshot install has finished.</summary>
internal sealed class SnapshotInstalledItem(SnapshotInstall install, string? error) : LoopItem
{
    public SnapshotInstall Install => install;

    /// <summary>Null if the snapshot was stored and restored.</summary>
    public string? Error => error;
}

/// <summary>Signals that a local snapshot is durable.</summary>
internal sealed class SnapshotTakenItem(SnapshotMeta snapshot, ulong trailingLogs) : LoopItem
{
    public SnapshotMeta Snapshot => snapshot;

    public ulong TrailingLogs => trailingLogs;
}

/// <summary>A request from another server.</summary>
internal sealed class RequestItem(RaftRequest request, IRaftReply reply) : LoopItem
{
    public RaftRequest Request => request;

    public IRaftReply ReplyTo => reply;
}

/// <summary>A reply from another server. The response is null if the RPC failed.</summary>
internal sealed class ResponseItem(string peerId, string address, RaftRequest request, RaftResponse? response) : LoopItem
{
    public string PeerId => peerId;

    public string Address => address;

    public RaftRequest Request => request;

    public RaftResponse? Response => response;
}

/// <summary>Stops the loop, either once nothing is in flight or immediately.</summary>
internal sealed class StopItem(bool atOnce) : CallItem<bool>
{
    public bool AtOnce => atOnce;
}
