using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Node;

/// <summary>
/// A pooled proposal, from submission to result. It is in one place at a time: the Raft loop's queue, the pending proposals, the apply
/// loop, or a group of finished proposals.
/// </summary>
/// <remarks>It returns to the pool once the node has finished with it and the caller has consumed the result.</remarks>
internal sealed class Proposal(ProposalPool pool) : LoopItem, IValueTaskSource<ProposalResult>, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<ProposalResult> _source;
    private CancellationTokenRegistration _cancellation;
    private ProposedEntry _entry;
    private ProposalResult _result;
    private int _owners;
    private int _settled;

    public EntryType Type => _entry.Type;

    public ReadOnlyMemory<byte> Data => _entry.Data;

    /// <inheritdoc cref="ProposedEntry.Chunks"/>
    public Chunk[]? Chunks => _entry.Chunks;

    /// <inheritdoc cref="ProposedEntry.Change"/>
    public ConfigurationChange? Change => _entry.Change;

    /// <inheritdoc cref="ProposedEntry.RestoreCount"/>
    public int RestoreCount => _entry.RestoreCount;

    /// <summary>Index of the proposal's entry (the last entry if chunked), once appended.</summary>
    public ulong Index { get; set; }

    /// <summary>The time of the append, on the core's clock.</summary>
    public TimeSpan Appended { get; set; }

    public ValueTask<ProposalResult> Start(in ProposedEntry entry)
    {
        _entry = entry;
        Index = 0;
        _owners = 2;
        _settled = 0;
        short version = _source.Version;
        if (entry.Cancellation.CanBeCanceled)
        {
            _cancellation = entry.Cancellation.UnsafeRegister(static (state, token) => ((Proposal)state!).Abandon(token), this);
        }

        return new ValueTask<ProposalResult>(this, version);
    }

    /// <summary>Stores the result until <see cref="Complete"/>.</summary>
    public void SetResult(ProposalResult result) => _result = result;

    /// <summary>Delivers the result to the caller, whose continuation runs synchronously.</summary>
    public void Complete()
    {
        pool.Gate.Leave(Data.Length);
        if (Interlocked.Exchange(ref _settled, 1) == 0) _source.SetResult(_result);
        Release();
    }

    /// <summary>Completes this proposal and those linked to it. Replies to the same connection are sent together.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        using WorkBatch batch = WorkBatch.Begin();
        Proposal? finished = this;
        while (finished is not null)
        {
            var next = (Proposal?)finished.Next;
            finished.Next = null;
            finished.Complete();
            finished = next;
        }
    }

    ProposalResult IValueTaskSource<ProposalResult>.GetResult(short token)
    {
        try
        {
            return _source.GetResult(token);
        }
        finally
        {
            _cancellation.Dispose();
            _cancellation = default;
            Release();
        }
    }

    ValueTaskSourceStatus IValueTaskSource<ProposalResult>.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource<ProposalResult>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    /// <summary>Cancels the caller's wait. The entry may still be committed.</summary>
    private void Abandon(CancellationToken token)
    {
        if (Interlocked.Exchange(ref _settled, 1) != 0) return;
        _source.RunContinuationsAsynchronously = true;
        _source.SetException(new OperationCanceledException(token));
    }

    private void Release()
    {
        if (Interlocked.Decrement(ref _owners) != 0) return;
        Debug.Assert(Next is null, "a proposal in a chain returns to the pool");
        _entry = default;
        _result = default;
        _source.Reset();
        _source.RunContinuationsAsynchronously = false;
        pool.Return(this);
    }
}
