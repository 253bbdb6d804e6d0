using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;

namespace Consul.Fast.Consensus.Transport;

/// <summary>The slot for one request's reply in its connection's reply queue.</summary>
internal sealed class ReplySlot(ReplyQueue queue) : IRaftReply
{
    public RaftResponse? Response { get; private set; }

    public string? Error { get; private set; }

    /// <summary>Size of the request in bytes. The request stays in memory until the reply is sent.</summary>
    public long Bytes { get; set; }

    public bool HasReply { get; private set; }

    void IRaftReply.Reply(RaftResponse response, string? error) => queue.Complete(this, response, error);

    /// <summary>Stores the reply. Requires the queue's lock.</summary>
    public void Fill(RaftResponse? response, string? error)
    {
        Response = response;
        Error = error;
        HasReply = true;
    }

    /// <summary>Resets the slot for reuse.</summary>
    public void Clear()
    {
        Response = null;
        Error = null;
        Bytes = 0;
        HasReply = false;
    }
}
