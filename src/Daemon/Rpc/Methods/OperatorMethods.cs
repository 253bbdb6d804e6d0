using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The service <c>Operator</c>.</summary>
internal static class OperatorMethods
{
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

    /// <summary>The value is the verdict of a conditional change, false for all others.</summary>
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

    /// <summary>Unhealthy and without servers while the leader has not looked yet.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, AutopilotHealth> ServerHealth = new(
        "Operator.ServerHealth", MethodRoute.ReadOfLeader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(AutopilotHealthCodec.Write, AutopilotHealthCodec.Read))
    {
        Access = ReadAutopilot<AutopilotHealth>(),
    };

    /// <summary>Without servers while the leader has not looked yet.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, AutopilotReport> AutopilotState = new(
        "Operator.AutopilotState", MethodRoute.ReadOfLeader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(AutopilotReportCodec.Write, AutopilotReportCodec.Read))
    {
        Access = ReadAutopilot<AutopilotReport>(),
    };

    /// <summary>Hands the leadership to another server.</summary>
    public static readonly ServiceMethod<RaftTransferLeaderRequest, bool> RaftTransferLeader = new(
        "Operator.RaftTransferLeader", MethodRoute.Write, RpcScheduling.ThreadPool,
        RaftTransferLeaderRequestCodec.Write, RaftTransferLeaderRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (rights, _) => rights.MayWrite(AccessResource.Operator) },
    };

    /// <summary>How the answering server itself is.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, ServerReport> ServerReport = new(
        "Operator.ServerReport", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(ServerReportCodec.Write, ServerReportCodec.Read))
    {
        Access = ReadOperator<ServerReport>(),
        IsServedWhileFenced = true,
    };

    /// <summary>All servers of the datacenter, each asked by the one that answers; also without a leader.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<ServerCondition>> Servers = new(
        "Operator.Servers", MethodRoute.Datacenter, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Servers", ServerConditionCodec.Write, ServerConditionCodec.Read))
    {
        Access = ReadOperator<IReadOnlyList<ServerCondition>>(),
        IsServedWhileFenced = true,
    };

    /// <summary>Brings a cluster back whose majority is lost. The value is the name of the server that goes on.</summary>
    public static readonly ServiceMethod<RaftRecoverRequest, string> RaftRecover = new(
        "Operator.RaftRecover", MethodRoute.Datacenter, RpcScheduling.ThreadPool,
        RaftRecoverRequestCodec.Write, RaftRecoverRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("operator:write") { Allows = static (rights, _) => rights.MayWrite(AccessResource.Operator) },
        HasEffect = true,
        IsServedWhileFenced = true,
    };

    /// <summary>From the server that recovers the cluster to each survivor.</summary>
    public static readonly ServiceMethod<RaftGoOnRequest, bool> RaftGoOn = new(
        "Operator.RaftGoOn", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        RaftGoOnRequestCodec.Write, RaftGoOnRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("operator:write") { Allows = static (rights, _) => rights.MayWrite(AccessResource.Operator) },
        HasEffect = true,
        IsServedWhileFenced = true,
    };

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
