using System.Text;

namespace Consul.Fast.Daemon.Cache.Changes;

/// <summary>The rows that an agent holds for one prefix and token, and the RPC that waits for their next change. Thread safe.</summary>
internal sealed class KvListing(KvFeedKey key) : SharedQuery<KvFeedKey>(key)
{
    private volatile KvListingRows? _rows = KvListingRows.None;
    private KvWaitRound? _round;

    public byte[] Prefix { get; } = Encoding.Latin1.GetBytes(key.Key);

    /// <summary>The rows of the latest reply; null while the prefix is read with <c>KVS.List</c>.</summary>
    public KvListingRows? Rows
    {
        get => _rows;
        set => _rows = value;
    }

    public void BeginRequest() => BeginWait();

    public void EndRequest(TimeSpan now)
    {
        UsedAt = now;
        EndWait();
    }

    /// <summary>Joins the round that waits for a change after an index.</summary>
    /// <returns>False if the round is new. The caller must then send its RPC, and close the round.</returns>
    public bool TryJoin(ulong index, out KvWaitRound round)
    {
        lock (Gate)
        {
            bool joins = _round?.Index == index;
            round = joins ? _round! : _round = new KvWaitRound(index);
            round.IsShared = joins;
            return joins;
        }
    }

    /// <summary>Keeps further requests from joining a round.</summary>
    public void Close(KvWaitRound round)
    {
        lock (Gate)
        {
            if (_round == round) _round = null;
        }
    }
}

/// <summary>One blocking RPC of a <see cref="KvListing"/>, as seen by the requests that joined it.</summary>
internal sealed class KvWaitRound(ulong index)
{
    public ulong Index => index;

    /// <summary>Whether a request has joined. Final once the round is closed.</summary>
    public bool IsShared { get; set; }

    /// <summary>The result for the requests that joined; null if they continue to wait.</summary>
    public TaskCompletionSource<RpcResult<KvListingRows>?> Outcome { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
