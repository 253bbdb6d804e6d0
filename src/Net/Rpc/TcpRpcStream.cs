using System.IO.Pipelines;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Rpc;

/// <summary>Adapts a whole connection as a single RPC stream. The connection's owner closes it afterwards.</summary>
internal sealed class TcpRpcStream(TcpConnection connection) : IRpcStream
{
    public PipeReader Input => connection.Input;

    public PipeWriter Output => connection.Output;

    public string? Failure => connection.CloseReason is { } reason && reason != CloseReason.PeerClosed ? reason.Text : null;

    /// <summary>Nothing is read during an RPC, so a lost connection is usually detected only when the reply is sent.</summary>
    public bool IsBroken => connection.CloseReason is { } reason && reason != CloseReason.PeerClosed;

    public void Close()
    {
        // Nothing to do: all writes have been flushed, and closing the connection ends the stream.
    }

    public void Reset() => connection.Abort(CloseReason.Shutdown);

    public void Release()
    {
    }
}
