namespace Consul.Fast.Net.Rpc;

/// <summary>One sender's share of the <see cref="ReplyBudget"/>. It counts encoded bytes until they have been sent. Thread safe.</summary>
/// <param name="ownMax">The most bytes that this share holds.</param>
/// <param name="totalMax">The use of the budget up to which this share may grow.</param>
public sealed class SendShare(ReplyBudget budget, long ownMax, long totalMax)
{
    /// <summary>A sender may always hold a part of this size.</summary>
    internal const int PartMin = 128 * 1024;

    /// <summary>Each part encodes the whole reply again, so there are only this many until the budget is well overdrawn.</summary>
    private const int PartsPerReply = 16;

    private long _held;
    private Task _lastTurn = Task.CompletedTask;

    private long TotalMax => Math.Min(totalMax, budget.BytesMax);

    /// <summary>Counts further bytes if they fit.</summary>
    public bool TryHold(long bytes)
    {
        (long own, long total) = Add(bytes);
        if (own <= ownMax && total <= TotalMax) return true;
        Release(bytes);
        return false;
    }

    /// <summary>Counts a buffer that replaces everything that the share holds, if it fits. For a share with a single user.</summary>
    public bool TryResize(int bytes) => TryHold(bytes - _held);

    /// <summary>Counts the next part of a split reply, and returns its size. Half of the free space stays for other replies.</summary>
    public long HoldPart(SplitReply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        long total = budget.Held, fraction = reply.Length / PartsPerReply;
        long part = Math.Max(PartMin, Math.Min(ownMax - Volatile.Read(ref _held), TotalMax - total) / 2);
        if (total + fraction <= budget.BytesMax / 4 * 5) part = Math.Max(part, fraction);
        part = Math.Min(part, reply.Remaining);
        Add(part);
        return part;
    }

    public void Release(long bytes) => Add(-bytes);

    /// <summary>For a share with a single user.</summary>
    public void ReleaseAll() => Release(_held);

    /// <summary>Completes when the connection's earlier split replies have ended, so that it holds only one part at a time.</summary>
    /// <param name="ended">Completes when the caller's reply has ended.</param>
    internal Task WaitForTurnAsync(Task ended) => Interlocked.Exchange(ref _lastTurn, ended);

    private (long Own, long Total) Add(long bytes) => (Interlocked.Add(ref _held, bytes), budget.Add(bytes));
}
