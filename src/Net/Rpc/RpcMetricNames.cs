namespace Consul.Fast.Net.Rpc;

/// <summary>RPC server metric names, as in Consul.</summary>
public static class RpcMetricNames
{
    /// <summary>A connection was accepted on the server port; counted on accept, before the protocol is known.</summary>
    public const string AcceptConnection = "rpc.accept_conn";

    /// <summary>A connection was handed to Raft; counted when its first byte is dispatched.</summary>
    public const string RaftHandoff = "rpc.raft_handoff";

    /// <summary>An RPC was handled, whether or not the method returned an error.</summary>
    public const string Request = "rpc.request";

    /// <summary>A stream was reset because of an invalid request.</summary>
    public const string RequestError = "rpc.request_error";
}
