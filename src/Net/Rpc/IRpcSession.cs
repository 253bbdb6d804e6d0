using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Rpc;

/// <summary>The client side of a multiplexed connection. Thread safe.</summary>
internal interface IRpcSession
{
    /// <summary>The reason no stream can be opened, or null if one can.</summary>
    string? OpenFailure { get; }

    /// <summary>Whether the server has announced an orderly close.</summary>
    bool IsCloseAnnounced { get; }

    /// <summary>The reason the session ended; null while it is open.</summary>
    string? CloseText { get; }

    /// <summary>Completes when the connection has closed. Never faults.</summary>
    Task Completion { get; }

    /// <inheritdoc cref="ITcpSocket.GetSendProgress"/>
    SendProgress GetSendProgress() => default;

    /// <summary>Opens a stream. Returns false if the session has ended or opening would have to wait for the peer.</summary>
    bool TryOpenStream(out IRpcStream? stream);

    /// <summary>Opens a stream, waiting if necessary. Returns null if the session has ended.</summary>
    ValueTask<IRpcStream?> OpenStreamAsync(CancellationToken cancellation);

    /// <summary>Closes the connection and all its streams.</summary>
    ValueTask CloseAsync();
}

/// <summary>Opens multiplexed connections.</summary>
internal interface IRpcConnector
{
    /// <summary>Connects to a server. Returns a session or an error message.</summary>
    ValueTask<RpcConnected> ConnectAsync(RpcServerAddress server, CancellationToken cancellation);
}

/// <summary>Either a session or an error message.</summary>
internal readonly record struct RpcConnected(IRpcSession? Session, string? Error);
