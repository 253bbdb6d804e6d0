using System.IO.Pipelines;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Rpc;

/// <summary>Adapts a yamux stream as an RPC stream.</summary>
internal sealed class YamuxRpcStream(YamuxStream stream) : IRpcStream
{
    public PipeReader Input => stream.Input;

    public PipeWriter Output => stream.Output;

    /// <summary>A session shutdown is reported as EOF, as in Consul.</summary>
    public string? Failure => stream.Failure is { } failure && failure != YamuxStream.SessionShutdown ? failure : null;

    /// <summary>
    /// True if the stream was reset or the session has ended. A half-closed stream is not broken: its peer still waits for the reply.
    /// </summary>
    public bool IsBroken => stream.Failure is not null;

    public CancellationToken Broken => stream.Failed;

    public CancellationToken InputEnded => stream.InputEnded;

    public ValueTask<FlushResult> SendAllAsync() => stream.SendAllAsync();

    public void Close() => stream.Close();

    public void Reset() => stream.Reset();

    public void Release() => stream.Release();
}
