using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Operator</c> RPC service.</summary>
internal static class OperatorMethods
{
    public const string AutopilotUnset = "autopilot config not initialized yet";

    public static readonly ServiceMethod<DcSpecificRequest, RaftConfiguration> RaftGetConfiguration = new(
        "Operator.RaftGetConfiguration", MethodRoute.Read, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.Plain(RaftConfigurationCodec.Write, RaftConfigurationCodec.Read))
    {
        Access = new("operator:read") { Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Operator) },
        RateClass = RequestClass.Exempt,
    };

    public static readonly WriteMethod<RaftRemovePeerRequest, bool> RaftRemovePeerByAddress =
        RemovePeer("ByAddress", static request => request.Address);

    public static readonly WriteMethod<RaftRemovePeerRequest, bool> RaftRemovePeerById = RemovePeer("ByID", static request => request.Id);

    public static readonly ServiceMethod<DcSpecificRequest, AutopilotConfiguration> AutopilotGetConfiguration = new(
        "Operator.AutopilotGetConfiguration", MethodRoute.Read, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.Plain(AutopilotConfigurationCodec.Write, AutopilotConfigurationCodec.Read))
    {
        Access = ReadAutopilot<AutopilotConfiguration>(),
        RateClass = RequestClass.Exempt,
    };

    /// <summary>
    /// Sets the autopilot configuration. Returns whether a check-and-set succeeded, and false for an unconditional update.
    /// </summary>
    public static readonly WriteMethod<AutopilotRequest, bool> AutopilotSetConfiguration = new(
        "Operator.AutopilotSetConfiguration", RpcScheduling.Inline, AutopilotRequestCodec.Write, AutopilotRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("operator:write")
        {
            Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator),
            DeniedError = "Permission denied: Missing operator:write permissions",
        },
        Audit = static (log, request, applied) =>
        {
            log.Add("set", "autopilot-configuration", "");
            log.MarkConflict(request.Cas && !applied);
        },
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Returns the servers' health. Until the leader's first health check, the result is unhealthy and lists no servers.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, AutopilotHealth> ServerHealth = new(
        "Operator.ServerHealth", MethodRoute.Leader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(AutopilotHealthCodec.Write, AutopilotHealthCodec.Read))
    {
        Access = ReadAutopilot<AutopilotHealth>(),
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Returns the autopilot state. It lists no servers until the leader's first health check.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, AutopilotReport> AutopilotState = new(
        "Operator.AutopilotState", MethodRoute.Leader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(AutopilotReportCodec.Write, AutopilotReportCodec.Read))
    {
        Access = ReadAutopilot<AutopilotReport>(),
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Transfers leadership to another server.</summary>
    public static readonly WriteMethod<RaftTransferLeaderRequest, bool> RaftTransferLeader = new(
        "Operator.RaftTransferLeader", RpcScheduling.ThreadPool,
        RaftTransferLeaderRequestCodec.Write, RaftTransferLeaderRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator) },
        Audit = static (log, request, _) => log.Add("transfer-leader", "server", request.Id),
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Raises the cluster's state level. Succeeds without effect if the cluster has that level or a higher one.</summary>
    public static readonly WriteMethod<RaftRaiseLevelRequest, bool> RaftRaiseLevel = new(
        "Operator.RaftRaiseLevel", RpcScheduling.ThreadPool,
        RaftRaiseLevelRequestCodec.Write, RaftRaiseLevelRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator) },
        Audit = static (log, request, _) => log.Add("raise", "state-level", $"{request.Level}"),
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Returns the status of the responding server.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, ServerReport> ServerReport = new(
        "Operator.ServerReport", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(ServerReportCodec.Write, ServerReportCodec.Read))
    {
        Access = ReadOperator<ServerReport>(),
        IsServedWhileFenced = true,
        RateClass = RequestClass.Exempt,
    };

    /// <summary>
    /// Returns the status of all servers in the datacenter, each queried by the responding server. Works without a leader.
    /// </summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<ServerCondition>> Servers = new(
        "Operator.Servers", MethodRoute.Datacenter, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Servers", ServerConditionCodec.Write, ServerConditionCodec.Read))
    {
        Access = ReadOperator<IReadOnlyList<ServerCondition>>(),
        IsServedWhileFenced = true,
        NeedsRaftData = true,
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Recovers a cluster that has lost quorum. Returns the name of the server that restarts the cluster.</summary>
    public static readonly ServiceMethod<RaftRecoverRequest, string> RaftRecover = new(
        "Operator.RaftRecover", MethodRoute.Datacenter, RpcScheduling.ThreadPool,
        RaftRecoverRequestCodec.Write, RaftRecoverRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("operator:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator) },
        IsServedWhileFenced = true,
        NeedsRaftData = true,
        Audit = static (log, request, _) =>
        {
            foreach (string id in request.GivenUp) log.Add("abandon", "server", id);
        },
        RateClass = RequestClass.Exempt,
    };

    /// <summary>Sent to each surviving server by the server that coordinates a recovery.</summary>
    public static readonly ServiceMethod<RaftForceNewClusterRequest, bool> RaftForceNewCluster = new(
        "Operator.RaftGoOn", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        RaftForceNewClusterRequestCodec.Write, RaftForceNewClusterRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator) },
        IsServedWhileFenced = true,
        Audit = static (log, request, _) => log.Add("recover", "cluster", request.Cluster),
        RateClass = RequestClass.Exempt,
    };

    public static bool IsAutopilotUnset(string error) => error.EndsWith(AutopilotUnset, StringComparison.Ordinal);

    private static WriteMethod<RaftRemovePeerRequest, bool> RemovePeer(string by, Func<RaftRemovePeerRequest, string> getServer) => new(
        "Operator.RaftRemovePeer" + by, RpcScheduling.Inline,
        RaftRemovePeerRequestCodec.Write, RaftRemovePeerRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator) },
        Audit = (log, request, _) => log.Add("remove", "server", getServer(request)),
        RateClass = RequestClass.Exempt,
    };

    private static MethodAccess<DcSpecificRequest, TReply> ReadOperator<TReply>() => new("operator:read")
    {
        Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Operator),
    };

    private static MethodAccess<DcSpecificRequest, TReply> ReadAutopilot<TReply>() => new("operator:read")
    {
        Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Operator),
        DeniedError = "Permission denied: Missing operator:read permissions",
    };
}
