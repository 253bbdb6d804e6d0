using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Requests the changes after <see cref="QueryRequest.MinQueryIndex"/>, or for index 0 the full contents.</summary>
public abstract class ChangesRequest : QueryRequest
{
    /// <summary>The <see cref="IChangeSet.View"/> of the previous reply. Another view causes a resync; empty skips that check.</summary>
    public string View { get; set; } = "";

    /// <summary>
    /// Requests views that identify the history. KV replication does not set this, because it deletes keys only if the view is
    /// <see cref="IChangeSet.FullView"/>.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool TracksHistory { get; set; }

    /// <summary>Keeps the index, which is the caller's position, and shortens the wait instead. Zero would select the default.</summary>
    internal override QueryRequest CopyWithoutBlocking()
    {
        QueryRequest copy = Copy();
        copy.MaxQueryTime = TimeSpan.FromTicks(1);
        return copy;
    }

    /// <summary>The reply is large only if the read did not time out.</summary>
    internal override bool HasRepeatableCost() => true;
}

/// <summary>The reply to a <see cref="ChangesRequest"/>.</summary>
public interface IChangeSet
{
    /// <summary>The view of a token that may read everything that the stream selects, if it names no history.</summary>
    const string FullView = "all";

    /// <summary>The index to resume from. It also advances while nothing in the stream changes.</summary>
    ulong Index { get; }

    /// <summary>Identifies the index's history and the permissions that filtered the stream; see <see cref="ChangeView"/>.</summary>
    string View { get; }

    /// <summary>Whether the reply has the full contents, which replace everything that the caller has.</summary>
    bool Resync { get; }

    /// <summary>Whether the server has not applied the caller's index. Only the leader can tell whether that index is valid.</summary>
    bool Behind { get; }
}
