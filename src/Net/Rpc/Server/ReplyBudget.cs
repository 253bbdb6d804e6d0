namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Limits the memory of encoded replies that peers have not yet read. Over the limit, a large reply is sent as a
/// <see cref="SplitReply"/>, and a small one as usual. No reply waits for another connection. Thread safe.
/// </summary>
/// <param name="totalMax">Maximum bytes across all connections.</param>
/// <param name="connectionMax">Maximum bytes per connection.</param>
internal sealed class ReplyBudget(long totalMax, long connectionMax)
{
    private long _held;

    /// <summary>Whether the parts of split replies have used the limit a second time.</summary>
    internal bool IsOverdrawn => Volatile.Read(ref _held) >= 2 * totalMax;

    public ReplyShare NewShare() => new(this);

    internal bool HasCapacityFor(long heldByConnection) => heldByConnection < connectionMax && Volatile.Read(ref _held) < totalMax;

    internal void Add(long bytes) => Interlocked.Add(ref _held, bytes);
}

/// <summary>One connection's share of the budget. Thread safe.</summary>
internal sealed class ReplyShare(ReplyBudget budget)
{
    /// <summary>A reply of up to this size is never split. A part of this size makes a flush wait for a peer that does not read.</summary>
    internal const int PartMin = 128 * 1024;

    /// <summary>Each part encodes the whole reply again, so there are only this many unless memory is very short.</summary>
    private const int PartsPerReply = 16;

    private long _held;
    private Task _lastTurn = Task.CompletedTask;

    public bool HasCapacity => budget.HasCapacityFor(Volatile.Read(ref _held));

    public void Hold(long bytes)
    {
        Interlocked.Add(ref _held, bytes);
        budget.Add(bytes);
    }

    public void Release(long bytes) => Hold(-bytes);

    /// <summary>Returns how much of a split reply may be written now.</summary>
    public long GetPartBytes(long replyBytes) =>
        HasCapacity ? replyBytes : budget.IsOverdrawn ? PartMin : Math.Max(PartMin, replyBytes / PartsPerReply);

    /// <summary>Completes when the connection's earlier split replies have ended, so that it holds only one part at a time.</summary>
    /// <param name="ended">Completes when the caller's reply has ended.</param>
    public Task WaitForTurnAsync(Task ended) => Interlocked.Exchange(ref _lastTurn, ended);
}
