using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Rpc;

/// <summary>RPCs from agents that have no certificate yet: TLS without a client certificate, and one connection per RPC.</summary>
public sealed partial class RpcPool
{
    /// <summary>Calls a method on the insecure RPC server. Allowed only in the local datacenter; there is no pooling or retry.</summary>
    public async ValueTask<RpcResponse<TReply>> CallInsecureAsync<TRequest, TReply>(
        RpcServerAddress server, RpcMethodCall<TRequest, TReply> method, TRequest request, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentNullException.ThrowIfNull(method);
        if (_dialer is null || server.Datacenter != Settings.Datacenter)
            return new RpcResponse<TReply>(RpcOutcome.NotSent, default!, RpcErrors.InsecureBetweenDatacenters);
        DialResult dialed = await _dialer.DialAsync(server, ProtocolMode.TlsInsecure, cancellation).ConfigureAwait(false);
        if (!dialed.Succeeded)
            return new RpcResponse<TReply>(RpcOutcome.NotSent, default!, RpcErrors.InsecureConnectPrefix + dialed.Error);
        await using TcpConnection connection = dialed.Connection;
        RpcResponse<TReply> response = await RpcOneShot
            .CallAsync(connection, method, request, Settings.Replies.BytesMax, cancellation).ConfigureAwait(false);
        return response.Error is null
            ? response
            : new RpcResponse<TReply>(response.Outcome, default!, RpcErrors.InsecureCallPrefix + response.Error);
    }
}
