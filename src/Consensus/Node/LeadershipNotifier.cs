using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>Notifies the rest of the server of gained and lost leadership, in order, never from inside a Raft loop.</summary>
internal sealed class LeadershipNotifier(ILogger logger, Action<bool> raise) : SerialLoop
{
    public void Notify(bool isLeader) => Post(new Change(isLeader));

    /// <summary>Completes when all earlier notifications were delivered.</summary>
    public Task FlushAsync()
    {
        Flush flush = new();
        Post(flush);
        return flush.Done.Task;
    }

    protected override void Process(LoopItem item)
    {
        if (item is Flush flush) flush.Done.SetResult();
        else Raise(((Change)item).IsLeader);
    }

    protected override void EndRound()
    {
        // Nothing to do: notifications are not batched.
    }

    protected override void OnException(Exception exception) => Log.HandlerFailed(logger, exception);

    private void Raise(bool isLeader)
    {
        try
        {
            raise(isLeader);
        }
        catch (Exception e)
        {
            Log.HandlerFailed(logger, e);
        }
    }

    private sealed class Change(bool isLeader) : LoopItem
    {
        public bool IsLeader => isLeader;
    }

    private sealed class Flush : LoopItem
    {
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
