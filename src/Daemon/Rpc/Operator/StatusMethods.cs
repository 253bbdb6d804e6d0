using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Status</c> RPC service.</summary>
internal static class StatusMethods
{
    /// <summary>Checks that the server responds. The result is always true.</summary>
    public static readonly ServiceMethod<RpcNothing, bool> Ping = new(
        "Status.Ping", MethodRoute.Anywhere, RpcScheduling.Inline,
        RpcCodecs.WriteNothing, RpcCodecs.ReadNothing, ReplyForm.Empty)
    {
        Access = new("none") { IsOpen = true },
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Returns the leader's <c>ip:port</c>, or an empty string if there is no leader.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, string> Leader = new(
        "Status.Leader", MethodRoute.Datacenter, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("none") { IsOpen = true },
        RateClass = RequestClass.Exempt,
    };

    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<string>> Peers = new(
        "Status.Peers", MethodRoute.Datacenter, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Texts)
    {
        Access = new("none") { IsOpen = true },
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Returns the responding server's Raft progress.</summary>
    public static readonly ServiceMethod<RpcNothing, RaftStats> RaftStats = new(
        "Status.RaftStats", MethodRoute.Anywhere, RpcScheduling.Inline,
        RpcCodecs.WriteNothing, RpcCodecs.ReadNothing, ReplyForm.Plain(RaftStatsCodec.Write, RaftStatsCodec.Read))
    {
        Access = new("none") { IsOpen = true },
        RateClass = RequestClass.Exempt,
    };

    /// <summary>
    /// Returns whether the responding server has found all servers of another datacenter silent. Consul does not have this method.
    /// </summary>
    public static readonly ServiceMethod<DcSpecificRequest, bool> IsDatacenterSilent = new(
        "Status.IsDatacenterSilent", MethodRoute.Anywhere, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("none") { IsOpen = true },
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Returns the leader's commit index, when the leader would serve a default read. Consul does not have this method.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, ReadIndex> ReadIndex = new(
        "Status.ReadIndex", MethodRoute.Leader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(ReadIndexCodec.Write, ReadIndexCodec.Read))
    {
        Access = new("none") { IsOpen = true },
        RateClass = RequestClass.Exempt,
    };
}
