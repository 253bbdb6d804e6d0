namespace Consul.Fast.Net.Rpc;

/// <summary>A pooled connection's share of the <see cref="ReplyBudget"/>, for the replies that it receives. Thread safe.</summary>
/// <remarks>
/// A reply cannot wait on its stream: the server may send a whole window without asking, and pausing the connection would delay its small
/// replies. A reply that does not fit is therefore dropped, and its read is sent again once memory has been reserved for it. This needs no
/// support from the server.
/// </remarks>
internal sealed class ReceiveShare(ReplyBudget budget)
{
    private readonly Queue<(ReceiveLease Lease, long Bytes, TaskCompletionSource Admitted)> _waiters = new();
    private long _held;

    /// <inheritdoc cref="ReceiveLease.TryGrow"/>
    internal bool TryGrow(ReceiveLease lease, long bytes, bool mayWait)
    {
        lock (budget.ReceiveGate)
        {
            if (bytes <= lease.Bytes) return true;
            bool overtakes = lease.Bytes == 0 && _waiters.Count > 0;
            bool isGranted = !mayWait || (!overtakes && Fits(lease, bytes));
            // Releasing in the same step ensures that one of several growing replies continues.
            Resize(lease, isGranted ? bytes : 0);
            if (!isGranted) AdmitWaiters();
            return isGranted;
        }
    }

    /// <inheritdoc cref="ReceiveLease.Release"/>
    internal void Release(ReceiveLease lease)
    {
        lock (budget.ReceiveGate)
        {
            Resize(lease, 0);
            AdmitWaiters();
        }
    }

    /// <summary>Waits until a number of bytes has been reserved, in the order of arrival. Returns an empty lease if canceled.</summary>
    public async Task<ReceiveLease> ReserveAsync(long bytes, CancellationToken cancellation)
    {
        var lease = new ReceiveLease(this);
        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (budget.ReceiveGate)
        {
            if (_waiters.Count == 0) budget.Waiting.Add(this);
            _waiters.Enqueue((lease, bytes, admitted));
            AdmitWaiters();
        }

        using (cancellation.UnsafeRegister(static source => ((TaskCompletionSource)source!).TrySetResult(), admitted))
            await admitted.Task.ConfigureAwait(false);
        return lease;
    }

    /// <summary>
    /// A connection's only reply may exceed the budget, in case the others have stalled. That has a limit too, because a hedged read
    /// arrives from several servers. The agent's only reply never waits, because the budget may have shrunk since it was measured.
    /// </summary>
    private bool Fits(ReceiveLease lease, long bytes)
    {
        long added = bytes - lease.Bytes, bytesMax = budget.BytesMax;
        return budget.Held + added <= bytesMax || budget.ReceivedBytes == lease.Bytes
            || (_held == lease.Bytes && budget.ReceivedBytes + added <= 2 * bytesMax);
    }

    private void Resize(ReceiveLease lease, long bytes)
    {
        long added = bytes - lease.Bytes;
        lease.Bytes = bytes;
        _held += added;
        budget.ReceivedBytes += added;
        budget.Add(added);
    }

    private void AdmitWaiters() => budget.Waiting.RemoveAll(static share => share.TryAdmitAll());

    private bool TryAdmitAll()
    {
        for (; _waiters.TryPeek(out (ReceiveLease Lease, long Bytes, TaskCompletionSource Admitted) next); _waiters.Dequeue())
        {
            if (!next.Admitted.Task.IsCompleted && !Fits(next.Lease, next.Bytes)) return false;
            if (next.Admitted.TrySetResult()) Resize(next.Lease, next.Bytes);
        }

        return true;
    }
}

/// <summary>The memory of one reply. The caller that grows a lease must release it; a second release does nothing. Thread safe.</summary>
internal sealed class ReceiveLease(ReceiveShare share)
{
    /// <summary>Guarded by <see cref="ReplyBudget.ReceiveGate"/>.</summary>
    internal long Bytes { get; set; }

    /// <summary>Grows the lease to a size, or releases it and returns false.</summary>
    /// <param name="mayWait">False for the reply to an RPC that cannot be sent again, which is counted but never dropped.</param>
    public bool TryGrow(long bytes, bool mayWait) => share.TryGrow(this, bytes, mayWait);

    /// <summary>Returns the memory to the budget, and admits the reads that wait for it.</summary>
    public void Release() => share.Release(this);
}
