using System.IO.Pipelines;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// The transport for RPCs: a stream of a multiplexed session, or a whole connection. The input and the output each allow one user at a
/// time; closing and resetting are thread safe.
/// </summary>
internal interface IRpcStream : IDuplexPipe
{
    /// <summary>The reason the stream failed; null if it is open or was closed cleanly.</summary>
    string? Failure { get; }

    /// <summary>True once writes can no longer reach the peer. Thread safe.</summary>
    bool IsBroken { get; }

    /// <summary>Cancelled when the stream breaks; <c>None</c> if the transport does not detect that during an RPC.</summary>
    CancellationToken Broken => CancellationToken.None;

    /// <summary>Like <see cref="Broken"/>, but also cancelled when the peer half-closes the stream.</summary>
    CancellationToken InputEnded => CancellationToken.None;

    /// <summary>Flushes the output, and completes only when the stream no longer holds any of it.</summary>
    ValueTask<FlushResult> SendAllAsync() => Output.FlushAsync();

    /// <summary>Half-closes the stream after the written data.</summary>
    void Close();

    /// <summary>Aborts both directions immediately.</summary>
    void Reset();

    /// <summary>Releases the stream, which must not be used afterwards.</summary>
    void Release();
}
