using Consul.Fast.Daemon.Rpc.Messages;



namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The service <c>Status</c>.</summary>
internal static class StatusMethods
{
    /// <summary>Proves that the server answers. The value is true.</summary>
    public static readonly ServiceMethod<RpcNothing, bool> Ping = new(
        "Status.Ping", MethodRoute.Anywhere, RpcScheduling.Inline,
        RpcCodecs.WriteNothing, RpcCodecs.ReadNothing, ReplyForm.Empty)
    {
        Access = new("none") { IsOpen = true },
    };

    /// <summary><c>ip:port</c> of the leader, empty for none.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, string> Leader = new(
        "Status.Leader", MethodRoute.Datacenter, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("none") { IsOpen = true },
    };

    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<string>> Peers = new(
        "Status.Peers", MethodRoute.Datacenter, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Texts)
    {
        Access = new("none") { IsOpen = true },
    };

    /// <summary>How far the answering server itself has come.</summary>
    public static readonly ServiceMethod<RpcNothing, RaftStats> RaftStats = new(
        "Status.RaftStats", MethodRoute.Anywhere, RpcScheduling.Inline,
        RpcCodecs.WriteNothing, RpcCodecs.ReadNothing, ReplyForm.Plain(RaftStatsCodec.Write, RaftStatsCodec.Read))
    {
        Access = new("none") { IsOpen = true },
    };
}
