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
        Access = new("operator:read") { Allows = static (rights, _) => rights.MayRead(AccessResource.Operator) },
    };

    public static readonly ServiceMethod<RaftRemovePeerRequest, bool> RaftRemovePeerByAddress = RemovePeer("ByAddress");

    public static readonly ServiceMethod<RaftRemovePeerRequest, bool> RaftRemovePeerById = RemovePeer("ByID");

    public static readonly ServiceMethod<DcSpecificRequest, AutopilotConfiguration> AutopilotGetConfiguration = new(
        "Operator.AutopilotGetConfiguration", MethodRoute.Read, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.Plain(AutopilotConfigurationCodec.Write, AutopilotConfigurationCodec.Read))
    {
        Access = ReadAutopilot<AutopilotConfiguration>(),
    };

    /// <summary>
    /// Sets the autopilot configuration. Returns whether a check-and-set succeeded, and false for an unconditional update.
    /// </summary>
    public static readonly ServiceMethod<AutopilotRequest, bool> AutopilotSetConfiguration = new(
        "Operator.AutopilotSetConfiguration", MethodRoute.Write, RpcScheduling.Inline,
        AutopilotRequestCodec.Write, AutopilotRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("operator:write")
        {
            Allows = static (rights, _) => rights.MayWrite(AccessResource.Operator),
            Refusal = "Permission denied: Missing operator:write permissions",
        },
    };

    /// <summary>Returns the servers' health. Until the leader's first health check, the result is unhealthy and lists no servers.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, AutopilotHealth> ServerHealth = new(
        "Operator.ServerHealth", MethodRoute.ReadOfLeader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(AutopilotHealthCodec.Write, AutopilotHealthCodec.Read))
    {
        Access = ReadAutopilot<AutopilotHealth>(),
    };

    /// <summary>Returns the autopilot state. It lists no servers until the leader's first health check.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, AutopilotReport> AutopilotState = new(
        "Operator.AutopilotState", MethodRoute.ReadOfLeader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(AutopilotReportCodec.Write, AutopilotReportCodec.Read))
    {
        Access = ReadAutopilot<AutopilotReport>(),
    };

    /// <summary>Transfers leadership to another server.</summary>
    public static readonly ServiceMethod<RaftTransferLeaderRequest, bool> RaftTransferLeader = new(
        "Operator.RaftTransferLeader", MethodRoute.Write, RpcScheduling.ThreadPool,
        RaftTransferLeaderRequestCodec.Write, RaftTransferLeaderRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (rights, _) => rights.MayWrite(AccessResource.Operator) },
    };

    /// <summary>Raises the cluster's state level. Succeeds without effect if the cluster has that level or a higher one.</summary>
    public static readonly ServiceMethod<RaftRaiseLevelRequest, bool> RaftRaiseLevel = new(
        "Operator.RaftRaiseLevel", MethodRoute.Write, RpcScheduling.ThreadPool,
        RaftRaiseLevelRequestCodec.Write, RaftRaiseLevelRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (rights, _) => rights.MayWrite(AccessResource.Operator) },
    };

    /// <summary>Returns the status of the responding server.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, ServerReport> ServerReport = new(
        "Operator.ServerReport", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(ServerReportCodec.Write, ServerReportCodec.Read))
    {
        Access = ReadOperator<ServerReport>(),
        IsServedWhileFenced = true,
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
    };

    /// <summary>Recovers a cluster that has lost quorum. Returns the name of the server that restarts the cluster.</summary>
    public static readonly ServiceMethod<RaftRecoverRequest, string> RaftRecover = new(
        "Operator.RaftRecover", MethodRoute.Datacenter, RpcScheduling.ThreadPool,
        RaftRecoverRequestCodec.Write, RaftRecoverRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("operator:write") { Allows = static (rights, _) => rights.MayWrite(AccessResource.Operator) },
        HasEffect = true,
        IsServedWhileFenced = true,
    };

    /// <summary>Sent to each surviving server by the server that coordinates a recovery.</summary>
    public static readonly ServiceMethod<RaftGoOnRequest, bool> RaftGoOn = new(
        "Operator.RaftGoOn", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        RaftGoOnRequestCodec.Write, RaftGoOnRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (rights, _) => rights.MayWrite(AccessResource.Operator) },
        HasEffect = true,
        IsServedWhileFenced = true,
    };

    public static bool IsAutopilotUnset(string error) => error.EndsWith(AutopilotUnset, StringComparison.Ordinal);

    private static ServiceMethod<RaftRemovePeerRequest, bool> RemovePeer(string by) => new(
        "Operator.RaftRemovePeer" + by, MethodRoute.Write, RpcScheduling.Inline,
        RaftRemovePeerRequestCodec.Write, RaftRemovePeerRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (rights, _) => rights.MayWrite(AccessResource.Operator) },
    };

    private static MethodAccess<DcSpecificRequest, TReply> ReadOperator<TReply>() => new("operator:read")
    {
        Allows = static (rights, _) => rights.MayRead(AccessResource.Operator),
    };

    private static MethodAccess<DcSpecificRequest, TReply> ReadAutopilot<TReply>() => new("operator:read")
    {
        Allows = static (rights, _) => rights.MayRead(AccessResource.Operator),
        Refusal = "Permission denied: Missing operator:read permissions",
    };
}
